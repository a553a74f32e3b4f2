namespace Skep.Volumes.Saving;

/// <param name="Keep">See <see cref="VolumeLabels.Retention"/>.</param>
/// <param name="Since">When the project was last deployed, in seconds since 1970.</param>
public sealed record StatedRetention(string Keep, long Since);

/// <summary>
/// How many of one volume's snapshots are kept. Services state that in labels. The volume's backup record remembers what
/// they stated last, and so does each snapshot, for when the cluster's state is restored.
/// </summary>
internal sealed class VolumeRetention
{
    private readonly BackupRecord _record;
    private readonly string? _owner;
    private readonly List<BackupPolicy> _all;
    private readonly List<BackupPolicy> _own;

    /// <param name="policies">Those of the services that are backed up together with the volume. Only its owner's count.</param>
    public VolumeRetention(BackupRecord record, IReadOnlyList<(Types.Service Service, BackupPolicy Policy)> policies, VolumeOwners owners)
    {
        (_record, _owner) = (record, owners.Of(record.Volume));
        HasUnclearOwner = _owner is null && owners.IsUsed(record.Volume);
        var counted = policies.Where(one => VolumeOwners.ProjectOf(one.Service) == _owner).ToList();
        _all = [.. counted.Select(one => one.Policy)];
        _own = [.. counted.Where(one => VolumeUse.Volumes(one.Service).Any(mount => mount.Source == record.Volume))
            .Select(one => one.Policy)];
    }

    /// <summary>Then nothing is removed.</summary>
    public bool HasUnclearOwner { get; }

    /// <summary>Whether the volume has no policy, and none is remembered. Then nothing is removed.</summary>
    public bool IsUnknown => _own.Count == 0 && Remembered is null;

    /// <summary>By period; null if no snapshot is removed. The policies of the owner's other volumes can only add to them.</summary>
    public Dictionary<string, int>? Counts => IsUnknown || HasUnclearOwner ? null
        : BackupPolicy.Kept(_all.Concat(
            new[] { IsStated ? null : Remembered, Later?.Keep }.OfType<string>().Select(BackupPolicy.ParseRetention)));

    /// <summary>That of the newest snapshot.</summary>
    public StatedRetention? InStorage { get; init; }

    /// <summary>When the project was last deployed, in seconds since 1970; 0 if it has no releases.</summary>
    public long Deployed { get; init; }

    /// <summary>For the next snapshot.</summary>
    public StatedRetention? Tag =>
        Later ?? ((IsStated ? BackupPolicy.FormatRetention(_own) : Remembered) is { } keep ? new(keep, Deployed) : null);

    /// <summary>What the storage knows, unless the services have stated another retention since.</summary>
    private StatedRetention? Later => InStorage?.Since > Deployed || !IsStated ? InStorage : null;

    private bool IsStated => _own.Exists(policy => policy.StatesRetention);

    private string? Remembered => _record.Labels.GetValueOrDefault(VolumeLabels.Retention);

    /// <summary>A former owner may only be down for a while, so its snapshots are not the next one's to remove.</summary>
    public bool Covers(Snapshot snapshot) => _owner is null || (snapshot.Tags.Owner is { } owner
        ? owner == _owner
        : snapshot.Tags.Release is not { } release || release.Project == _owner.Split('@')[0]);

    /// <summary>Writes the owner, and the retention that its services state, into the volume's record.</summary>
    public async Task RememberAsync(DockerApi api, CancellationToken cancellation)
    {
        var stated = IsStated ? BackupPolicy.FormatRetention(_own) : Remembered;
        if (_owner is not null && (stated, _owner) != (Remembered, _record.Labels.GetValueOrDefault(VolumeLabels.Owner)))
            await _record.NoteAsync(api, cancellation, (VolumeLabels.Retention, stated), (VolumeLabels.Owner, _owner));
    }
}
