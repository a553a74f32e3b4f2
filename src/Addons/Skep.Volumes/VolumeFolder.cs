using System.Runtime.Versioning;
using Skep.Volumes.Files;
using Skep.Volumes.Restoring;
using Skep.Volumes.Worker;

namespace Skep.Volumes;

/// <summary>What one node says of a volume.</summary>
/// <param name="Size">The bytes that it takes on the disk.</param>
/// <param name="IsCopy">Whether a move has left it behind, and nothing has changed it since.</param>
public sealed record VolumeFacts(string Volume, long Size, bool IsCopy)
{
    /// <summary>Whether a move or restore was interrupted while it replaced the data.</summary>
    public bool IsIncomplete { get; init; }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Volume} {Size}{(IsCopy ? " copy" : IsIncomplete ? " incomplete" : "")}");

    /// <returns>Null for a line that says something else.</returns>
    public static VolumeFacts? Parse(string line)
    {
        ArgumentNullException.ThrowIfNull(line);
        return line.Split(' ') is [var volume, var size, .. var state]
            && long.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
                ? new(volume, bytes, state is ["copy"]) { IsIncomplete = state is ["incomplete"] }
                : null;
    }
}

/// <summary>What one node says of its volumes, in lines of text.</summary>
/// <param name="Free">The bytes that are left on their disk.</param>
public sealed record NodeVolumes(long Free, IReadOnlyList<VolumeFacts> Volumes)
{
    private const string FreeLine = "free:";
    private const string KeptLine = "kept:";

    public IReadOnlyList<KeptCopy> Kept { get; init; } = [];

    public void Write(TextWriter output)
    {
        ArgumentNullException.ThrowIfNull(output);
        foreach (var volume in Volumes)
            output.WriteLine(volume);
        foreach (var copy in Kept)
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{KeptLine} {copy.Name} {copy.Volume} {copy.Size}"));
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{FreeLine} {Free}"));
    }

    /// <returns>Null if the node did not say all.</returns>
    public static NodeVolumes? Parse(IReadOnlyList<string> lines)
    {
        ArgumentNullException.ThrowIfNull(lines);
        static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
        static KeptCopy? KeptIn(string line) =>
            line.Split(' ') is [KeptLine, var name, var volume, var size] ? new(volume, name, Number(size)) : null;
        return lines is [.., var last] && last.Split(' ') is [FreeLine, var free]
            ? new(Number(free), [.. lines.SkipLast(1).Select(VolumeFacts.Parse)
                .OfType<VolumeFacts>()])
            { Kept = [.. lines.Select(KeptIn).OfType<KeptCopy>()] }
            : null;
    }
}

/// <summary>The folder in which an engine has its volumes.</summary>
[SupportedOSPlatform("linux")]
public static class VolumeFolder
{
    public static NodeVolumes Read(string folder)
    {
        string DataOf(string volume) => $"{folder}/{volume}/_data";
        var names = Disk.Names(folder).Order(StringComparer.Ordinal).Where(name => Disk.Look(DataOf(name)) is not null).ToList();
        using var kept = new KeptCopies(DataOf(VolumeLabels.KeptVolume));
        var volumes =
            from name in names
            where name is not (VolumeLabels.KeptVolume or VolumeLabels.GenerationsVolume or VolumeProgram.CacheVolume)
            let volume = new VolumeDirectory(name, DataOf(name)).Inspect()
            where !volume.IsEmpty || !IsScratch(name)
            select new VolumeFacts(name, volume.Allocated + volume.Incoming, volume.IsOldCopy) { IsIncomplete = volume.IsIncomplete };
        return new(new DriveInfo(folder).AvailableFreeSpace, [.. volumes]) { Kept = names.Contains(VolumeLabels.KeptVolume) ? [.. kept.List()] : [] };
    }

    /// <summary>Each helper has an anonymous volume.</summary>
    private static bool IsScratch(string name) => name.StartsWith(RestoreTrial.Prefix, StringComparison.Ordinal)
        || name.StartsWith(VolumeLabels.StagingPrefix, StringComparison.Ordinal)
        || (name.Length == 64 && name.All(char.IsAsciiHexDigitLower));
}
