using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>A regular file whose content must be compared.</summary>
/// <param name="Present">Its size on the target; 0 for a new one.</param>
/// <param name="Hashes">See <see cref="KnownHashes.Of"/>.</param>
/// <param name="IsOld">Whether only the <see cref="OldCopy"/> has it so far.</param>
internal sealed record NeededFile(CopyEntry Entry, long Present, UInt128[]? Hashes, bool IsOld);

/// <summary>Makes the target like the listing of one pass, except for the content of files.</summary>
[SupportedOSPlatform("linux")]
internal sealed class TargetTree(TargetFiles target, KnownHashes hashes)
{
    private readonly FolderCursor _cursor = target.Cursor;
    private readonly OldCopy _old = target.Old;
    private readonly List<CopyEntry> _folders = [];
    private readonly Dictionary<(string Volume, ulong FileSystem, ulong Inode), List<CopyEntry>> _hardLinks = [];

    /// <summary>Files with the source's size and date, which are probably equal.</summary>
    public List<NeededFile> Similar { get; } = [];

    public List<NeededFile> Different { get; } = [];

    /// <summary>Applies the listing of one directory.</summary>
    public void Apply(string path, List<CopyEntry> entries)
    {
        var folder = _cursor.Get(path);
        foreach (var name in FolderCursor.DataIn(folder, path).Except(entries.Select(entry => entry.Name)))
            folder.Remove(name);
        foreach (var entry in entries)
        {
            if (entry.IsHardLinked)
                NamesOf(entry).Add(entry);
            else if (entry.IsUnchanged)
                _old.Retain(entry);
            else
                Apply(entry, folder.Look(entry.Name), ownLinks: 1);
        }
    }

    /// <summary>Chooses for each file with hard links the name that gets its content, which then is the first.</summary>
    public void ApplyHardLinks()
    {
        foreach (var names in _hardLinks.Values)
        {
            var present = names.ConvertAll(Look);
            var best = names.FindIndex(entry => entry.IsUnchanged);
            if (best < 0)
                best = Math.Max(0, present.FindIndex(facts => facts is not null));
            var chosen = names[best];
            (names[0], names[best]) = (chosen, names[0]);
            names.Skip(1).ToList().ForEach(Forget);
            if (!chosen.IsUnchanged)
                Apply(chosen, present[best], ownLinks: present.Count(facts => IsSameFile(facts, present[best])));
        }
    }

    /// <summary>Makes the hard links, and sets the directories' metadata: what happens in them changes their dates.</summary>
    public void Finish()
    {
        using var originals = target.Clone();
        foreach (var names in _hardLinks.Values)
        {
            var (folder, first) = (originals.Cursor.Get(names[0].Folder), names[0].Name);
            // It was gone when the source came to read it.
            if (folder.Look(first) is not { } original)
                continue;
            foreach (var entry in names.Skip(1).Where(entry => !IsSameFile(Look(entry), original)))
            {
                var parent = _cursor.Get(entry.Folder);
                parent.Remove(entry.Name);
                parent.MakeHardLink(entry.Name, folder, first);
            }
        }
        foreach (var entry in Enumerable.Reverse(_folders))
            _cursor.Get(entry.Folder).MakeLike(entry.Name, entry.Facts, entry.Attributes);
    }

    /// <param name="present">What the target has under its name.</param>
    /// <param name="ownLinks">How many hard links of that are names of this entry on the source.</param>
    private void Apply(CopyEntry entry, FileFacts? present, int ownLinks)
    {
        var (folder, name, facts) = (_cursor.Get(entry.Folder), entry.Name, entry.Facts);
        if (present is { } other && (!CanReuse(folder, entry, other, ownLinks) || IsUselessPatch(entry, other)))
        {
            folder.Remove(name);
            present = null;
        }
        if (present is null)
            Forget(entry);
        if (facts.Kind == FileKind.File)
        {
            if (present is null && TryOldCopy(entry))
                return;
            var size = present?.Size ?? 0;
            var file = new NeededFile(entry, size, hashes.Of(entry.Path, size, facts.Size), IsOld: false);
            if (present is null || size != facts.Size || present.Value.Modified != facts.Modified)
            {
                Different.Add(file);
                return;
            }
            Similar.Add(file);
        }
        else if (present is null && facts.Kind == FileKind.Link)
        {
            folder.MakeLink(name, entry.Target);
        }
        else if (present is null)
        {
            folder.Make(name, facts);
        }
        if (facts.Kind == FileKind.Folder)
            _folders.Add(entry);
        else
            folder.MakeLike(name, facts, entry.Attributes, present);
    }

    /// <returns>False if the old copy has no file of this name.</returns>
    private bool TryOldCopy(CopyEntry entry)
    {
        if (LookOld(entry) is not { } facts)
            return false;
        var file = new NeededFile(entry, facts.Size, hashes.Of(entry.Path, facts.Size, entry.Facts.Size), IsOld: true);
        (OldCopy.IsAlike(target.OldCursor.Get(entry.Folder), facts, entry) ? Similar : Different).Add(file);
        return true;
    }

    /// <summary>A patch cannot have other names. That of an interrupted move is only a file with many holes.</summary>
    private bool IsUselessPatch(CopyEntry entry, FileFacts present) => _old.PatchOf(entry) is not null
        ? entry.IsHardLinked
        : present is { Kind: FileKind.File, Size: >= Blocks.PartSize } && present.Allocated < present.Size / 2
            && present.Allocated < LookOld(entry)?.Allocated / 2 && !hashes.Has(entry.Path);

    private FileFacts? LookOld(CopyEntry entry) =>
        target.OldCursor.Find(entry.Folder)?.Look(entry.Name) is { Kind: FileKind.File } facts ? facts : null;

    /// <summary>Forgets the file that the new copy had under this name.</summary>
    private void Forget(CopyEntry entry)
    {
        hashes.Forget(entry.Path);
        _old.ForgetPatch(entry);
    }

    /// <summary>A change in place must not reach a file under a name that is not its own, perhaps outside the copy.</summary>
    private static bool CanReuse(OpenFolder folder, CopyEntry entry, FileFacts present, int ownLinks) =>
        present.Kind == entry.Facts.Kind
        && present.Device == entry.Facts.Device
        && (present.Kind == FileKind.Folder || present.Links == ownLinks)
        && (present.Kind != FileKind.Link || folder.TargetOf(entry.Name) == entry.Target);

    private static bool IsSameFile(FileFacts? one, FileFacts? other) =>
        (one?.FileSystem, one?.Inode) == (other?.FileSystem, other?.Inode);

    private FileFacts? Look(CopyEntry entry) => _cursor.Get(entry.Folder).Look(entry.Name);

    private List<CopyEntry> NamesOf(CopyEntry entry)
    {
        // Each volume is a mount of its own, and hard links cannot cross mounts.
        var key = (entry.Folder.Split('/', 2)[0], entry.Facts.FileSystem, entry.Facts.Inode);
        return _hardLinks.TryGetValue(key, out var names) ? names : _hardLinks[key] = [];
    }
}
