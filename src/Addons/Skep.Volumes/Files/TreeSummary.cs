using System.IO.Hashing;

namespace Skep.Volumes.Files;

/// <summary>The size of some files and folders, and a fingerprint that changes with any of them.</summary>
internal sealed class TreeSummary
{
    private readonly HashSet<(ulong FileSystem, ulong Inode)> _linked = [];
    private ulong _fingerprint;

    /// <summary>The sum of the files' sizes.</summary>
    public long Bytes { get; private set; }

    /// <summary>The bytes on the disk. A file with several names counts once.</summary>
    public long Allocated { get; private set; }

    public string Fingerprint => $"{_fingerprint:x16}";

    /// <param name="names">The entries of the folder that count.</param>
    public static TreeSummary Of(string folder, IEnumerable<string> names)
    {
        var summary = new TreeSummary();
        using var root = OpenFolder.At(folder);
        foreach (var name in names)
            summary.Add(root, name, name);
        return summary;
    }

    public static string Hash(string text) => $"{HashOf(text):x16}";

    private static ulong HashOf(string text) => XxHash3.HashToUInt64(Encoding.Latin1.GetBytes(text));

    private void Add(OpenFolder folder, string name, string path)
    {
        if (folder.Look(name) is not { } facts)
            return;
        // No program can set the change time. A sum does not depend on the order of the names.
        _fingerprint = unchecked(_fingerprint + HashOf($"{path}/{facts.Inode}/{facts.Size}/{facts.Changed}"));
        if (facts.Kind != FileKind.Folder && facts.Links > 1 && !_linked.Add((facts.FileSystem, facts.Inode)))
            return;
        Allocated += facts.Allocated;
        Bytes += facts.Kind == FileKind.File ? facts.Size : 0;
        using var inner = facts.Kind == FileKind.Folder ? folder.Enter(name) : null;
        inner?.Names().ForEach(entry => Add(inner, entry, $"{path}/{entry}"));
    }
}
