using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;

namespace Skep.Operations.Data;

/// <summary>What a volume operation has done with one volume, or with those that belong together.</summary>
/// <param name="Place">The volumes and their node; null where that does not apply.</param>
public abstract record VolumeResult(MovePlan? Place)
{
    /// <summary>In a dry run.</summary>
    public sealed record Planned(MovePlan Plan) : VolumeResult(Plan);

    public sealed record Moved(MovePlan Plan, long Size, TimeSpan Downtime) : VolumeResult(Plan);

    public sealed record BackedUp(BackupResult Backup) : VolumeResult(Backup.Plan);

    /// <summary>The scheduler has made the backup, or in a dry run would.</summary>
    public sealed record Ordered(Docker.BackupOrder Order) : VolumeResult(Place: null);

    public sealed record Verified(MovePlan Plan) : VolumeResult(Plan);

    /// <param name="Lost">How much newer than the backup the data may have been.</param>
    public sealed record Restored(RestorePlan Plan, RestoreResult Restore, TimeSpan? Lost) : VolumeResult(Plan.Place);

    public sealed record Confirmed(Docker.VolumeRecord Record, bool IsConfirmed) : VolumeResult(Place: null);

    /// <param name="Snapshot">Null if the volume itself is deleted.</param>
    public sealed record Deleted(string Volume, string? Hostname, string? Snapshot) : VolumeResult(Place: null);
}
