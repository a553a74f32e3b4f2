using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Skep.Volumes.Files;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Worker;

/// <summary>The host's file system, as a helper has mounted it. No symbolic link in it is followed.</summary>
[SupportedOSPlatform("linux")]
internal sealed partial class HostRoot(string root)
{
    /// <summary>rwxr-xr-x, with which engines create missing folders too.</summary>
    private const uint NewFolderMode = (uint)FileKind.Folder | 0x1ED;

    private static readonly string[] s_inDataRoot = ["containers", "network", "plugins", "volumes"];

    public static string IdOf(FileFacts folder) => $"{folder.FileSystem} {folder.Inode}";

    /// <inheritdoc cref="HelperRequest.LookAtFolder"/>
    public FolderReport Look(string path, bool creates)
    {
        var (folder, at) = (OpenFolder.At(root), "");
        try
        {
            foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
            {
                var name = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(part));
                at += $"/{part}";
                if (creates && folder.Look(name) is null)
                    Create(folder, name);
                if (folder.Enter(name) is not { } inner)
                    return new(StateOf(folder.Look(name)), at);
                folder.Dispose();
                folder = inner;
                if (Array.TrueForAll(s_inDataRoot, entry => inner.Look(entry)?.Kind == FileKind.Folder))
                    return new(FolderState.DataRoot, at);
            }
            return MountPoints().FirstOrDefault(point => point.StartsWith($"{root}{at}/", StringComparison.Ordinal)) is { } nested
                ? new(FolderState.Mount, nested[root.Length..])
                : new(FolderState.Usable, at, IdOf(folder.Look(".")!.Value));
        }
        finally
        {
            folder.Dispose();
        }
    }

    private static FolderState StateOf(FileFacts? other) => other?.Kind switch
    {
        null => FolderState.Missing,
        FileKind.Link => FolderState.Link,
        _ => FolderState.NoFolder,
    };

    private static void Create(OpenFolder parent, string name)
    {
        parent.Make(name, parent.Look(".")!.Value);
        parent.MakeLike(name, parent.Look(name)!.Value with { Mode = NewFolderMode }, parent.Attributes(name).ReadAll());
    }

    /// <summary>Devices do not tell: a bind mount from the same file system has that of its parent.</summary>
    private static IEnumerable<string> MountPoints() => File.ReadAllLines("/proc/self/mountinfo")
        .Select(line => Octal().Replace(line.Split(' ')[4], found => $"{(char)Convert.ToByte(found.Value[1..], 8)}"));

    [GeneratedRegex(@"\\[0-3][0-7]{2}")]
    private static partial Regex Octal();
}
