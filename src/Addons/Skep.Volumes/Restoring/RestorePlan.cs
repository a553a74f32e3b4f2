using Skep.Planning.Releases;
using Skep.View;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Restoring;

/// <summary>What a volume gets.</summary>
public abstract record RestoreSource
{
    /// <summary>The bytes that it will take on the disk.</summary>
    internal abstract long Allocated { get; }

    public sealed record Backup(BackupLocation Location, Snapshot Snapshot) : RestoreSource
    {
        private const int BlockSize = 4096;

        /// <summary>All snapshots of its volume, the oldest first.</summary>
        internal IReadOnlyList<Snapshot> History { get; init; } = [];

        /// <summary>Holes make it less than the files' sizes, and so may excluded folders.</summary>
        internal override long Allocated => Math.Min(Snapshot.Tags.Allocated ?? long.MaxValue, (Snapshot.Size ?? 0) + (Snapshot.Files * BlockSize));

        public override string ToString() =>
            $"from snapshot {Snapshot.ShortId} of {Snapshot.Format(Snapshot.Time)} ({Quantities.Size(Snapshot.Size ?? 0)}"
            + $"{(Snapshot.Tags.Release is { } release ? $", release {release.Number}" : "")})";
    }

    /// <summary>A folder that an import has put into the volume's incoming folder.</summary>
    internal sealed record Received : RestoreSource
    {
        internal override long Allocated => 0;
    }

    public sealed record Kept(KeptCopy Copy) : RestoreSource
    {
        internal override long Allocated => Copy.Size;

        public override string ToString() => $"from {Copy.Name} ({Quantities.Size(Copy.Size)})";
    }
}

/// <summary>Gives services other data, on the node to which <paramref name="Place"/> leads.</summary>
/// <param name="Sources">By volume. Volumes without one keep the data that they have on that node.</param>
public sealed record RestorePlan(MovePlan Place, IReadOnlyDictionary<string, RestoreSource> Sources)
{
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>Reasons to think that the data is not what the user expects.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Only in the plan of a rollback, whose release may yet bring more volumes: why it must not run as it is.</summary>
    internal string? Refusal { get; init; }

    /// <summary>The moment that the oldest snapshot shows; null if none is restored.</summary>
    public DateTimeOffset? Time => Sources.Values.OfType<RestoreSource.Backup>().Min(source => (DateTimeOffset?)source.Snapshot.Time);

    /// <summary>If it undoes a failed restore: the records from before that restore.</summary>
    internal IReadOnlyDictionary<string, VolumeRecord>? FormerRecords { get; init; }

    /// <summary>What is known of the data that each volume gets.</summary>
    internal IEnumerable<(string Volume, FirstStart State)> NewData =>
        from volume in Sources.Count > 0 ? Sources.Keys : Place.Stays && FormerRecords is not null ? [] : Place.Names
        select (volume, FormerRecords is null ? FirstStart.Pending : FormerRecords.GetValueOrDefault(volume)?.FirstStart ?? default);

    /// <summary>By volume.</summary>
    public IEnumerable<KeyValuePair<string, string>> SnapshotIds =>
        Sources.Values.OfType<RestoreSource.Backup>().Select(source => KeyValuePair.Create(source.Location.Volume, source.Snapshot.Id));

    /// <summary>False if the services keep their data, as on a host that has rejoined.</summary>
    internal bool ReplacesData => Sources.Count > 0 || Place.From.Description.Hostname != Place.To.Description.Hostname;

    /// <summary>Whether a half-done swap would leave the current data half restored, or its volumes from different moments.</summary>
    internal bool NeedsMark(bool isAlone) => Place.IsMixed || (Sources.Count > 0 && (Place.Stays || !isAlone));

    /// <summary>The release under which the oldest snapshot was made; null if that is not known.</summary>
    internal static Release? ReleaseOf(IEnumerable<RestorePlan> plans, ReleaseHistory history) =>
        plans.SelectMany(plan => plan.Sources.Values).OfType<RestoreSource.Backup>().MinBy(source => source.Snapshot.Time) is { } oldest
            ? ReleaseTag.Find(oldest.Snapshot, history)
            : null;

    /// <summary>The number of the newest release whose code or migrations the data has seen; 0 if that is not known.</summary>
    internal static int DataReleaseOf(IEnumerable<RestorePlan> plans, ReleaseHistory history) =>
        ReleaseOf(plans, history) is not { } release ? 0
        : plans.SelectMany(plan => plan.Sources.Values).OfType<RestoreSource.Backup>()
            .SelectMany(source => source.Snapshot.Tags.Contents?.Migrations ?? [], (_, migration) => migration.Release)
            .Append(history.OriginOf(release)).Max();

    /// <summary>Has the services run on the data that the node has.</summary>
    public static RestorePlan InPlace(MovePlan place) => new(place, new Dictionary<string, RestoreSource>());

    /// <summary>How many of the last writes the snapshots lack. Nothing was written after a node went down.</summary>
    /// <returns>Null also if the data was replaced since its last backup, which may then lack older writes too.</returns>
    public TimeSpan? Lost(DateTimeOffset now)
    {
        if (Sources.Values.Any(source => source is RestoreSource.Backup { Location.Record.HasDiverged: true }))
            return null;
        return (Place.IsSourceLost && Place.From.UpdatedAt?.ToDateTimeOffset() is { } down && down > Time ? down : now) - Time;
    }

    /// <summary>For the user, before the confirmation.</summary>
    public IEnumerable<string> Lines(DateTimeOffset now)
    {
        var (from, to) = (Place.From.Description.Hostname, Place.To.Description.Hostname);
        // Of a snapshot from before 0.5.0, the present policy is all that is known.
        var isUndescribed = Sources.Values.Any(source => source is RestoreSource.Backup { Snapshot.Tags.Contents: null });
        var excluding = isUndescribed ? BackupPolicy.Of(Place.Users).Where(one => one.Policy.Exclude.Count > 0) : [];
        foreach (var note in Place.Notes.Concat(Notes))
            yield return $"note: {note}";
        foreach (var warning in Warnings)
            yield return $"warning: {warning}";
        foreach (var (service, policy) in excluding)
        {
            yield return $"note: {service.Spec.Name} excludes {string.Join(", ", policy.Exclude)} from backups. "
                + "Excluded folders are empty after the restore";
        }
        foreach (var volume in Place is { Stays: true, IsMixed: true } ? Place.Names.Except(Sources.Keys) : [])
            yield return $"note: {volume} is not restored now. If the interrupted restore included it, it stays half restored";
        var lost = Lost(now) is { } time && Place.Users.Count > 0
            ? $". It lacks the last {Quantities.Time(time.Ticks * TimeSpan.NanosecondsPerTick)}" : "";
        var stale = from == to ? "" : $", without what was written on {from}";
        foreach (var volume in Place.Names)
        {
            yield return Sources.TryGetValue(volume, out var source)
                ? $"restore  {volume}  on {to}, {source}{lost}"
                : $"use      {volume}  as it is on {to}{stale}";
        }
        if (Place.Services.Count > 0 && !Place.IsSourceLost)
        {
            yield return $"stop     {Place.ServiceNames}  "
                + (Place.Stays ? "to swap the data. The present data is kept" : $"and start it on {to}. The present data stays on {from}");
        }
    }
}
