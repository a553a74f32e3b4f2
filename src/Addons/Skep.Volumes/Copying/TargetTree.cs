using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>A regular file whose content must be compared.</summary>
/// <param name="Present">Its size on the target; 0 for a new one.</param>
/// <param name="Hashes">See <see cref="KnownHashes.Of"/>.</param>
internal sealed record NeededFile(CopyEntry Entry, long Present, UInt128[]? Hashes);

/// <summary>Makes the target like the listing of one pass, except for the content of files.</summary>
internal sealed class TargetTree(IReadOnlyDictionary<string, string> folders, FolderCursor cursor, KnownHashes hashes)
{
    private readonly List<CopyEntry> _folders = [];
    private readonly Dictionary<(string Volume, ulong FileSystem, ulong Inode), List<CopyEntry>> _hardLinks = [];

    /// <summary>Files with the source's size and date, which are probably equal.</summary>
    public List<NeededFile> Similar { get; } = [];

    public List<NeededFile> Different { get; } = [];

    /// <summary>Applies the listing of one directory.</summary>
    public void Apply(string path, List<CopyEntry> entries)
    {
        var folder = cursor.Get(path);
        foreach (var name in FolderCursor.DataIn(folder, path).Except(entries.Select(entry => entry.Name)))
            folder.Remove(name);
        foreach (var entry in entries)
        {
            if (entry.IsHardLinked)
                NamesOf(entry).Add(entry);
            else if (!entry.IsUnchanged)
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
            names.Skip(1).ToList().ForEach(entry => hashes.Forget(entry.Path));
            if (!chosen.IsUnchanged)
                Apply(chosen, present[best], ownLinks: present.Count(facts => IsSameFile(facts, present[best])));
        }
    }

    /// <summary>Makes the hard links, and sets the directories' metadata: what happens in them changes their dates.</summary>
    public void Finish()
    {
        using var originals = new FolderCursor(folders);
        foreach (var names in _hardLinks.Values)
        {
            var (folder, first) = (originals.Get(names[0].Folder), names[0].Name);
            // It was gone when the source came to read it.
            if (folder.Look(first) is not { } original)
                continue;
            foreach (var entry in names.Skip(1).Where(entry => !IsSameFile(Look(entry), original)))
            {
                var parent = cursor.Get(entry.Folder);
                parent.Remove(entry.Name);
                parent.MakeHardLink(entry.Name, folder, first);
            }
        }
        foreach (var entry in Enumerable.Reverse(_folders))
            cursor.Get(entry.Folder).MakeLike(entry.Name, entry.Facts, entry.Attributes);
    }

    /// <param name="present">What the target has under its name.</param>
    /// <param name="ownLinks">How many hard links of that are names of this entry on the source.</param>
    private void Apply(CopyEntry entry, FileFacts? present, int ownLinks)
    {
        var (folder, name, facts) = (cursor.Get(entry.Folder), entry.Name, entry.Facts);
        if (present is { } other && !CanReuse(folder, entry, other, ownLinks))
        {
            folder.Remove(name);
            present = null;
        }
        if (facts.Kind == FileKind.File)
        {
            var size = present?.Size ?? 0;
            var file = new NeededFile(entry, size, hashes.Of(entry.Path, size, facts.Size));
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

    /// <summary>A change in place must not reach a file under a name that is not its own, perhaps outside the copy.</summary>
    private static bool CanReuse(OpenFolder folder, CopyEntry entry, FileFacts present, int ownLinks) =>
        present.Kind == entry.Facts.Kind
        && present.Device == entry.Facts.Device
        && (present.Kind == FileKind.Folder || present.Links == ownLinks)
        && (present.Kind != FileKind.Link || folder.TargetOf(entry.Name) == entry.Target);

    private static bool IsSameFile(FileFacts? one, FileFacts? other) =>
        (one?.FileSystem, one?.Inode) == (other?.FileSystem, other?.Inode);

    private FileFacts? Look(CopyEntry entry) => cursor.Get(entry.Folder).Look(entry.Name);

    private List<CopyEntry> NamesOf(CopyEntry entry)
    {
        // Each volume is a mount of its own, and hard links cannot cross mounts.
        var key = (entry.Folder.Split('/', 2)[0], entry.Facts.FileSystem, entry.Facts.Inode);
        return _hardLinks.TryGetValue(key, out var names) ? names : _hardLinks[key] = [];
    }
}
