using System.Runtime.Versioning;
using Skep.Volumes.Copying;
using Skep.Volumes.Files;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Worker;

/// <summary>A volume on this node. Files can be renamed only within a volume, so new data arrives in a folder of it.</summary>
[SupportedOSPlatform("linux")]
internal sealed record VolumeDirectory(string Name, string Path)
{
    private const string DefaultAcl = "system.posix_acl_default";

    private string IncomingRoot => $"{Path}/{VolumeLayout.Incoming}";

    private string Incoming => $"{IncomingRoot}/data";

    private bool HasIncoming => Disk.Look(IncomingRoot)?.Kind == FileKind.Folder && Disk.Look(Incoming)?.Kind == FileKind.Folder;

    public bool IsEmpty => Entries(Path).Count == 0;

    public VolumeReport Inspect()
    {
        var (root, tree) = (Disk.Look(Path)!.Value, TreeSummary.Of(Path, Entries(Path)));
        return new(Name, TreeSummary.Hash($"{root.Inode} {root.Birth}"), tree.Fingerprint)
        {
            IsEmpty = IsEmpty,
            Bytes = tree.Bytes,
            Changed = tree.Changed,
            Allocated = tree.Allocated,
            Incoming = TreeSummary.Of(Path, [VolumeLayout.Incoming]).Allocated,
            Mark = Disk.AttributeOf(Path, CopyMark.Attribute) is { } mark ? CopyMark.Parse(mark) : null,
        };
    }

    /// <returns>The incoming folder, with what an interrupted command has left there.</returns>
    public string EnsureIncoming()
    {
        if (!HasIncoming)
            Create("data");
        return Incoming;
    }

    /// <returns>An empty folder for <see cref="Adopt"/>.</returns>
    public string CreateDownloadFolder() => Create("download");

    /// <summary>Makes a folder of this volume the incoming one.</summary>
    public void Adopt(string folder)
    {
        Disk.Rename(folder, Incoming);
        Disk.Flush(Path);
    }

    /// <summary>Makes the incoming folder a copy of another one.</summary>
    public void Load(string folder, Action<long, long> progress)
    {
        using var copy = new LocalCopy(new Dictionary<string, string> { [Name] = folder },
            new Dictionary<string, string> { [Name] = EnsureIncoming() });
        copy.Target.Pass(isLast: true, progress);
    }

    public void MoveToIncoming()
    {
        Discard();
        var incoming = EnsureIncoming();
        Entries(Path).ForEach(name => Disk.Rename($"{Path}/{name}", $"{incoming}/{name}"));
    }

    /// <inheritdoc cref="HelperRequest.Swap"/>
    public static void Swap(IReadOnlyList<(VolumeDirectory Volume, string? Lineage)> swaps, OldCopy old)
    {
        foreach (var (volume, _) in swaps.Where(swap => !swap.Volume.HasIncoming))
            throw new IOException($"something has removed {VolumeLayout.Incoming} from {volume.Name}");
        foreach (var (volume, _) in swaps)
        {
            volume.SetMark(CopyMark.Incomplete);
            Disk.FlushOne(volume.Path);
        }
        foreach (var (volume, _) in swaps)
            volume.MergeIncoming(old);
        foreach (var (volume, lineage) in swaps)
        {
            volume.SetMark(lineage is null ? null : new(lineage, volume.Inspect().Fingerprint));
            Disk.FlushOne(volume.Path);
        }
    }

    public void Discard() => Disk.Remove(IncomingRoot);

    public void Clear() => Disk.Names(Path).ForEach(name => Disk.Remove($"{Path}/{name}"));

    public void SetMark(CopyMark? mark)
    {
        if (Disk.AttributeOf(Path, CopyMark.Attribute) is not null)
            Disk.RemoveAttribute(Path, CopyMark.Attribute);
        try
        {
            if (mark is not null)
                Disk.SetAttribute(Path, CopyMark.Attribute, mark.ToBytes(DateTimeOffset.UtcNow));
        }
        catch (IOException)
        {
            // The file system has no user attributes. A copy without a mark is only replaced with --replace.
        }
    }

    /// <summary>Release 0.2.0 may have left the only copy of former data in its own folder, so that stays untouched.</summary>
    private static List<string> Entries(string folder) =>
        Disk.Names(folder).FindAll(name => name is not (VolumeLayout.Incoming or VolumeLayout.Aside));

    private void MergeIncoming(OldCopy old)
    {
        var (facts, attributes) = (Disk.Look(Incoming)!.Value, Disk.AttributesOf(Incoming));
        using (var incoming = OpenFolder.At(Incoming))
        using (var present = OpenFolder.At(Path))
            old.Merge(incoming, present, Name);
        Discard();
        Disk.MakeLike(Path, facts, attributes);
        Disk.Flush(Path);
    }

    /// <summary>Creates an empty folder that only root can reach, in the place of all incoming data.</summary>
    private string Create(string name)
    {
        var folder = Disk.Look(Path)!.Value;
        Discard();
        Disk.Make(IncomingRoot, folder);
        // It is part of the data that may yet be kept.
        Disk.SetDate(Path, folder);
        // Restored files would inherit it.
        if (Disk.AttributeOf(IncomingRoot, DefaultAcl) is not null)
            Disk.RemoveAttribute(IncomingRoot, DefaultAcl);
        using var root = OpenFolder.At(IncomingRoot);
        root.Make(name, folder);
        return $"{IncomingRoot}/{name}";
    }
}
