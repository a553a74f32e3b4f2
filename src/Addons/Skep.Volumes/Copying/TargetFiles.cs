using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>Opens the files of the target, in its new copy and its old one, for one thread.</summary>
/// <param name="folders">The directory of each volume in the new copy.</param>
[SupportedOSPlatform("linux")]
internal sealed class TargetFiles(IReadOnlyDictionary<string, string> folders, OldCopy old) : IDisposable
{
    public FolderCursor Cursor { get; } = new(folders);

    public FolderCursor OldCursor { get; } = new(old.Folders);

    public OldCopy Old => old;

    /// <summary>With cursors of its own.</summary>
    public TargetFiles Clone() => new(folders, old);

    public TargetFile OpenToRead(NeededFile needed) =>
        WithPatch(needed.Entry, (needed.IsOld ? OldCursor : Cursor).OpenToRead(needed.Entry.Folder, needed.Entry.Name));

    public TargetFile OpenToWrite(CopyEntry entry) => WithPatch(entry, Cursor.Get(entry.Folder).OpenToWrite(entry.Name));

    /// <summary>Creates a file in the new copy, if only the old one has it.</summary>
    public NeededFile StartFromOld(NeededFile needed)
    {
        if (needed is not { IsOld: true, Entry: var entry })
            return needed;
        using var original = OldCursor.OpenToRead(entry.Folder, entry.Name);
        using var file = Cursor.Get(entry.Folder).OpenToWrite(entry.Name);
        old.Start(entry, file, original);
        return needed with { IsOld = false };
    }

    public void Dispose()
    {
        Cursor.Dispose();
        OldCursor.Dispose();
    }

    private TargetFile WithPatch(CopyEntry entry, OpenFile file) =>
        new(file, old.PatchOf(entry) is { } patch ? (patch, OldCursor.OpenToRead(entry.Folder, entry.Name)) : null);
}
