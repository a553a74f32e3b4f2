using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>
/// Data that the target has from an earlier move, beside the new copy. Until <see cref="Merge"/>, the new copy lacks the
/// files that are still the same, and has only a <see cref="Patch"/> for large ones that have changed a little.
/// </summary>
/// <remarks>The source may be lost during a move, so only the merge changes the old copy.</remarks>
[SupportedOSPlatform("linux")]
internal sealed class OldCopy
{
    private readonly Dictionary<(string Folder, string Name), Patch> _patches = [];
    private HashSet<(string Folder, string Name)> _reused = [];
    private HashSet<(string Folder, string Name)> _reusedBefore = [];

    /// <summary>The directory of each volume that has one. Nothing else may change it until the merge.</summary>
    public Dictionary<string, string> Folders { get; } = [];

    /// <summary>The merge writes the patches while the services are stopped, so they must be small.</summary>
    public long MaxPatchBytes { get; init; } = 128 << 20;

    /// <summary>Whether a file of the old copy has the size and metadata of the source's, and no other name.</summary>
    public static bool IsAlike(OpenFolder folder, FileFacts old, CopyEntry entry)
    {
        static (uint, uint, uint, long, Int128) Metadata(FileFacts facts) =>
            (facts.Mode, facts.Owner, facts.Group, facts.Size, facts.Modified);

        return old.Links == 1 && !entry.IsHardLinked && Metadata(old) == Metadata(entry.Facts)
            && folder.Attributes(entry.Name).Are(entry.Attributes);
    }

    public void BeginPass() => (_reusedBefore, _reused) = (_reused, []);

    public void Reuse(CopyEntry entry) => _reused.Add((entry.Folder, entry.Name));

    /// <summary>Notes that a file has not changed on the source since the previous pass.</summary>
    public void Retain(CopyEntry entry)
    {
        if (_reusedBefore.Contains((entry.Folder, entry.Name)))
            Reuse(entry);
    }

    public Patch? PatchOf(CopyEntry entry) => _patches.GetValueOrDefault((entry.Folder, entry.Name));

    /// <summary>Must be called before the new copy gets another file under this name.</summary>
    public void ForgetPatch(CopyEntry entry) => _patches.Remove((entry.Folder, entry.Name));

    /// <summary>Gives an empty file of the new copy the old file's content, or a patch for it.</summary>
    public void Start(CopyEntry entry, OpenFile file, OpenFile old)
    {
        var facts = old.Look();
        var patch = facts is { Size: >= Blocks.PartSize, Links: 1 } && !entry.IsHardLinked ? new Patch(facts.Size) : null;
        old.CopyTo(file, patch?.SharedSize ?? 0, facts.Size);
        file.Resize(facts.Size);
        if (patch is not null)
            _patches[(entry.Folder, entry.Name)] = patch;
    }

    /// <summary>Turns the largest patches into whole files, until the rest is within <see cref="MaxPatchBytes"/>.</summary>
    public void LimitPatches(FolderCursor cursor, FolderCursor oldCursor)
    {
        var sizes = _patches.Keys.Select(key => (Key: key, Facts: cursor.Find(key.Folder)?.Look(key.Name)))
            .Where(one => one.Facts is not null)
            .Select(one => (one.Key, Facts: one.Facts!.Value, Bytes: _patches[one.Key].BytesOf(one.Facts.Value.Size)))
            .OrderBy(one => one.Bytes).ToList();
        long total = 0;
        foreach (var ((path, name), facts, bytes) in sizes)
        {
            if ((total += bytes) <= MaxPatchBytes)
                continue;
            var folder = cursor.Get(path);
            var attributes = folder.Attributes(name).ReadAll();
            using (var file = folder.OpenToWrite(name))
            using (var old = oldCursor.OpenToRead(path, name))
                _patches[(path, name)].Complete(file, old);
            folder.MakeLike(name, facts, attributes);
            _patches.Remove((path, name));
        }
    }

    /// <summary>Makes a directory of the old copy what the new copy stands for, and empties that one of files.</summary>
    /// <param name="path">The volume's name, and the directory's path in it.</param>
    public void Merge(OpenFolder copy, OpenFolder old, string path)
    {
        var names = FolderCursor.DataIn(copy, path).ToList();
        foreach (var name in FolderCursor.DataIn(old, path).Except(names).Where(name => !_reused.Contains((path, name))))
            old.Remove(name);
        foreach (var name in names)
        {
            var facts = copy.Look(name)!.Value;
            var patch = _patches.GetValueOrDefault((path, name));
            using var oldInner = Folders.Count > 0 && facts.Kind == FileKind.Folder ? old.Enter(name) : null;
            if (oldInner is null && patch is null)
            {
                old.Remove(name);
                copy.Move(name, old, name);
                continue;
            }
            if (oldInner is not null)
            {
                using var inner = copy.Enter(name)!;
                Merge(inner, oldInner, $"{path}/{name}");
            }
            else
            {
                using var file = copy.OpenToWrite(name);
                using var oldFile = old.OpenToWrite(name);
                patch!.Apply(file, oldFile);
            }
            old.MakeLike(name, facts, copy.Attributes(name).ReadAll());
        }
    }
}
