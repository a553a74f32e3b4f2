namespace Skep.Volumes.Saving;

/// <summary>
/// How many of one volume's snapshots are kept. Services state that in labels, which a rollback removes, so the volume's
/// backup record remembers what they stated last.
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
        : BackupPolicy.Kept(IsStated || Remembered is null ? _all : _all.Append(BackupPolicy.ParseRetention(Remembered)));

    private bool IsStated => _own.Exists(policy => policy.StatesRetention);

    private string? Remembered => _record.Labels.GetValueOrDefault(VolumeLabels.Retention);

    /// <summary>Writes the retention that the volume's services state into its record.</summary>
    public async Task RememberAsync(DockerApi api, CancellationToken cancellation)
    {
        if (IsStated && BackupPolicy.FormatRetention(_own) is var stated && stated != Remembered)
            await _record.NoteAsync(api, cancellation, (VolumeLabels.Retention, stated));
    }
}
