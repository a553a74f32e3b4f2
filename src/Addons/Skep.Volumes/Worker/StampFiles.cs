using System.Runtime.Versioning;
using System.Text.Json;
using Skep.Volumes.Files;
using Skep.Volumes.Generations;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Worker;

/// <summary>The stamps of a node: one JSON file for each volume, with the volume's name.</summary>
[SupportedOSPlatform("linux")]
internal sealed class StampFiles(string root)
{
    public Dictionary<string, Stamp> ReadAll()
    {
        var stamps = new Dictionary<string, Stamp>();
        foreach (var volume in Directory.Exists(root) ? Disk.Names(root).Where(name => name[0] != '.') : [])
        {
            try
            {
                if (JsonSerializer.Deserialize(File.ReadAllBytes($"{root}/{volume}"), HelperJson.Default.Stamp) is { } stamp)
                    stamps[volume] = stamp;
            }
            catch (JsonException)
            {
                // A volume whose stamp is missing counts as old.
            }
        }
        return stamps;
    }

    /// <summary>A power loss leaves the old stamp or the new one.</summary>
    public void Write(string volume, Stamp stamp)
    {
        var partial = $"{root}/.{TreeSummary.Hash(volume)}";
        File.WriteAllBytes(partial, JsonSerializer.SerializeToUtf8Bytes(stamp, HelperJson.Default.Stamp));
        Disk.FlushOne(partial);
        File.Move(partial, $"{root}/{Path.GetFileName(volume)}", overwrite: true);
        Disk.FlushOne(root);
    }
}
