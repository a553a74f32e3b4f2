using Skep.Volumes.Helpers;

namespace Skep.Volumes.Generations;

/// <summary>What one node has of a volume.</summary>
/// <param name="Report">Null if it has no such volume, or that is not known.</param>
internal sealed record NodeCopy(Types.Node Node, VolumeReport? Report, Stamp? Stamp)
{
    public string Hostname => Node.Description.Hostname;

    public bool HasData => Report is { IsEmpty: false };

    /// <summary>Whether Skep has taken the services from this copy to another one.</summary>
    public bool WasLeft => Report?.Mark is not null || (Stamp?.Fingerprint is not null && Stamp.DirectoryId == Report?.DirectoryId);

    public bool IsAsLeft => Report is not null && (Report.IsOldCopy || Stamp?.Fingerprint == Report.Fingerprint);

    /// <summary>Whether it may have writes of which Skep knows nothing.</summary>
    public bool HasUnknownWrites => HasData && !IsAsLeft && !Report!.IsIncomplete;

    public static NodeCopy Of(Types.Node node, DiskReport disk, string volume) => new(
        node,
        disk.Volumes.FirstOrDefault(report => report.Volume == volume),
        disk.Stamps?.GetValueOrDefault(volume) is { } stamp && stamp.IsWellFormed() ? stamp : null);

    /// <summary>The record of this node's copy, in doubt if the generations show that the copy is old.</summary>
    /// <param name="backedUp">The generation of the newest snapshot, if it is known.</param>
    public VolumeRecord Judge(VolumeRecord record, long backedUp = 0)
    {
        var stored = Stamp?.Generation ?? 0;
        if (stored > record.Generation && Stamp!.Fingerprint is not null)
            return record with { Doubt = VolumeDoubt.Outdated, Diverged = record.Diverged.With(Stamp.Hostname) };
        var isBehind = (record.IsStamped && stored < record.Generation) || Math.Max(stored, record.Generation) < backedUp;
        return isBehind ? record.Behind(Math.Max(record.Generation, backedUp)) : record;
    }
}
