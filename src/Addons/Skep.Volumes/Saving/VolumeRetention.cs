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
    private readonly List<BackupPolicy> _all;
    private readonly List<BackupPolicy> _own;

    /// <param name="policies">Those of the services that are backed up together with the volume.</param>
    public VolumeRetention(BackupRecord record, IReadOnlyList<(Types.Service Service, BackupPolicy Policy)> policies)
    {
        _record = record;
        _all = [.. policies.Select(one => one.Policy)];
        _own = [.. policies.Where(one => VolumeUse.Volumes(one.Service).Any(mount => mount.Source == record.Volume))
            .Select(one => one.Policy)];
    }

    /// <summary>Whether the volume has no policy, and none is remembered. Then nothing is removed.</summary>
    public bool IsUnknown => _own.Count == 0 && Remembered is null;

    /// <summary>By period; null if no snapshot is removed. The policies of other volumes can only add to them.</summary>
    public Dictionary<string, int>? Counts => IsUnknown ? null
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

    /// <summary>Writes the retention that the volume's services state into its record.</summary>
    public async Task RememberAsync(DockerApi api, CancellationToken cancellation)
    {
        if (IsStated && BackupPolicy.FormatRetention(_own) is var stated && stated != Remembered)
            await _record.NoteAsync(api, cancellation, (VolumeLabels.Retention, stated));
    }
}
