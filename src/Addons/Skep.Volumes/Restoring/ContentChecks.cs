using Skep.View;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Restoring;

/// <summary>Compares what a snapshot says of itself with the restore that is planned.</summary>
/// <param name="volume">The volume that the snapshot is of.</param>
internal sealed class ContentChecks(string volume, Snapshot snapshot)
{
    private readonly SnapshotContents _contents = snapshot.Tags.Contents ?? new([], [], []);

    /// <summary>Then the data is elsewhere, usually as a dump in another volume.</summary>
    private bool IsMostlyExcluded =>
        _contents.Excluded.Contains("/") || (_contents.Excluded.Count > 0 && Retention.IsSharpDrop(snapshot.Tags.Bytes, snapshot.Size));

    /// <param name="restored">All volumes whose snapshots the command restores.</param>
    /// <returns>Null unless the services would start without their data.</returns>
    public string? Refusal(MovePlan place, IEnumerable<string> restored)
    {
        if (DroppedVolume(place, restored) is not { } dropped)
            return null;
        var rollback = snapshot.Tags.Release is { } release && NamespaceVolumes.Split(volume) is null
            ? $", or return to its release: skep rollback {release.Project} --with-data --snapshot {snapshot.ShortId}"
            : "";
        return $"{Lack(place, dropped)}. Choose another snapshot, or mount {dropped} again{rollback}";
    }

    /// <returns>Null unless a restore of this snapshot would be refused, so that it must not pass a restore test.</returns>
    public string? TestFailure(MovePlan place) =>
        DroppedVolume(place, []) is { } dropped ? $"{Lack(place, dropped)}. Make a new backup: skep volume backup {volume}" : null;

    /// <inheritdoc cref="Refusal" path="/param"/>
    public IEnumerable<string> Notes(IEnumerable<string> restored)
    {
        if (_contents.Excluded.Count > 0)
        {
            var folders = _contents.Excluded.Contains("/") ? "all files" : string.Join(", ", _contents.Excluded);
            yield return $"the snapshot {snapshot.ShortId} excludes {folders} of {volume}. Excluded folders are empty after the restore";
        }
        if (_contents.SavedWith.Except(restored).ToList() is [_, ..] others)
            yield return $"{volume} was saved together with {string.Join(", ", others)}, which this command does not restore";
    }

    /// <param name="present">The bytes that the volume has now; null if that is not known.</param>
    /// <param name="isExcluding">Whether its services exclude folders now.</param>
    /// <returns>Null unless the snapshot has less than half of them.</returns>
    public string? SizeWarning(long? present, bool isExcluding)
    {
        // The present data includes the excluded folders, which have their own note.
        var size = (snapshot.Tags.Contents is null ? isExcluding : _contents.Excluded.Count > 0) ? snapshot.Tags.Bytes : snapshot.Size;
        return Retention.IsSharpDrop(present, size)
            ? $"the snapshot {snapshot.ShortId} of {volume} is far smaller than the present data: "
                + $"{Quantities.Size(size!.Value)} instead of {Quantities.Size(present!.Value)}"
            : null;
    }

    /// <param name="release">The number of the deployment whose code will run on the data.</param>
    /// <param name="all">The volume's snapshots, the oldest first.</param>
    /// <returns>Null unless a later release's migration had run on the data.</returns>
    public string? MigrationWarning(int release, IEnumerable<Snapshot> all)
    {
        Migration? LaterIn(Snapshot some) => some.Tags.Contents?.Migrations.FirstOrDefault(migration => migration.Release > release);
        if (LaterIn(snapshot) is not { } later)
            return null;
        var before = all.LastOrDefault(other => other.IsUsable && other.Time < snapshot.Time && LaterIn(other) is null
            && !(other.Tags.Contents is null && other.Tags.Release?.Number > release));
        return $"the snapshot {snapshot.ShortId} of {volume} was made after the migration {later.Job} of release {later.Release}, "
            + $"which release {release} may not work with. " + (before is null
                ? "No earlier snapshot is left"
                : $"For the last one before that migration, from {Snapshot.Format(before.Time)}: --snapshot {before.ShortId}");
    }

    private string? DroppedVolume(MovePlan place, IEnumerable<string> restored) => IsMostlyExcluded && place.Users.Count > 0
        ? _contents.SavedWith.Except(restored).Except(place.LockedNames).FirstOrDefault()
        : null;

    private string Lack(MovePlan place, string dropped) =>
        $"the snapshot {snapshot.ShortId} excludes the data of {volume}. It was saved with {dropped}, which "
        + $"{place.ServiceNames} no longer mounts, so the service would start without its data";
}
