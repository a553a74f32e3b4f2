using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>Lists the source's files for one pass, and knows which of them the next pass need not read again.</summary>
/// <remarks>
/// A file is unchanged if it has the same inode and ctime, and any write since it was read would have changed that
/// ctime. So the ctime must be older than the pass that read the file. And that pass must have flushed the file system
/// first, because only the first write to a clean mapped page sets the ctime.
/// </remarks>
/// <param name="previous">Null for the first pass.</param>
[SupportedOSPlatform("linux")]
internal sealed class SourceListing(FolderCursor cursor, BinaryWriter output, SourceListing.History? previous)
{
    private readonly List<(string Folder, string Name, ulong Inode)> _entries = [];
    private long _size;

    /// <summary>For the listing of the next pass.</summary>
    public History Settled { get; } = new();

    /// <param name="settledBefore">The ctime before which files count as settled; null if nothing is flushed.</param>
    public void Send(IEnumerable<string> volumes, long? settledBefore)
    {
        foreach (var volume in volumes)
        {
            var root = cursor.Get(volume);
            var flushed = root.Look(CopyEntry.Root)?.FileSystem;
            // A file system in memory never cleans a page.
            var before = root.IsInMemory ? null : settledBefore;
            if (before is not null)
                root.FlushFileSystem();
            SendTree(volume, facts => facts.FileSystem == flushed && facts.Changed < before);
        }
        output.Send(CopyMessage.End);
        output.Write(_size);
        output.Flush();
    }

    /// <summary>Opens a file of the listing.</summary>
    /// <returns>Null if there is no regular file of that name any more.</returns>
    public (OpenFile File, long Size)? Open(int index)
    {
        var (folder, name, inode) = _entries[index];
        var file = cursor.Find(folder)?.OpenToRead(name);
        var facts = file?.Look();
        // If only its directory was renamed, it may return with the same ctime.
        if (facts?.Inode != inode)
            Settled.Missed.Add(inode);
        if (file is not null && facts is { Kind: FileKind.File, Size: var size })
            return (file, size);
        file?.Dispose();
        return null;
    }

    private void SendTree(string volume, Func<FileFacts, bool> isSettled)
    {
        var pending = new Stack<string>([volume]);
        while (pending.TryPop(out var path))
        {
            // It has just been removed or replaced. The next pass knows.
            if (cursor.Find(path) is not { } folder)
                continue;
            var names = FolderCursor.DataIn(folder, path).Order(StringComparer.Ordinal);
            var entries = (FolderCursor.IsVolume(path) ? names.Prepend(CopyEntry.Root) : names)
                .Select(name => Describe(folder, path, name)).OfType<CopyEntry>().ToList();
            output.Send(CopyMessage.Folder);
            output.Write(path);
            output.Write7BitEncodedInt(entries.Count);
            foreach (var entry in entries)
            {
                entry.Write(output);
                _entries.Add((path, entry.Name, entry.Facts.Inode));
                _size += entry.Facts.Kind == FileKind.File ? entry.Facts.Size : 0;
                if (entry.Facts.Kind == FileKind.Folder && entry.Name != CopyEntry.Root)
                    pending.Push(entry.Path);
                else if (entry.Facts.Kind != FileKind.Folder && (entry.IsUnchanged || isSettled(entry.Facts)))
                    Settled.Files[(path, entry.Name)] = (entry.Facts.Inode, entry.Facts.Changed);
            }
        }
    }

    /// <returns>Null if it has just been removed or replaced.</returns>
    private CopyEntry? Describe(OpenFolder folder, string path, string name)
    {
        if (folder.Look(name) is not { } facts)
            return null;
        if (previous?.IsUnchanged(path, name, facts) == true)
            return new CopyEntry(path, name, facts, IsUnchanged: true);
        if ((facts.Kind == FileKind.Link ? folder.TargetOf(name) : "") is not { } target)
            return null;
        return new CopyEntry(path, name, facts, IsUnchanged: false) { Target = target, Attributes = folder.Attributes(name).ReadAll() };
    }

    /// <summary>The files that one pass has left on the target as they are on the source.</summary>
    internal sealed class History
    {
        public Dictionary<(string Folder, string Name), (ulong Inode, long Changed)> Files { get; } = [];

        /// <summary>The inodes that were listed, but not found when they were to be read.</summary>
        public HashSet<ulong> Missed { get; } = [];

        public bool IsUnchanged(string folder, string name, FileFacts facts) =>
            Files.TryGetValue((folder, name), out var known) && known == (facts.Inode, facts.Changed) && !Missed.Contains(facts.Inode);
    }
}
