using System.Globalization;

namespace Skep.Docker;

/// <summary>The label <see cref="VolumeLabels.DataRollback"/> of a service that a rollback with data has stopped.</summary>
/// <param name="Release">The release that is to start it.</param>
/// <param name="Replicas">Before the stop.</param>
/// <param name="Snapshot">The snapshot or kept copy that the user has named; empty for none.</param>
public sealed record RollbackStop(int Release, ulong Replicas, string Snapshot)
{
    /// <summary>The volumes that the user has named, with commas between them; empty for all.</summary>
    public string Volumes { get; init; } = "";

    /// <summary>Deployers can set the label, and admins run its command, so nothing else is accepted.</summary>
    public static RollbackStop? Parse(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(VolumeLabels.DataRollback)?.Split(',') is [var number, var count, var snapshot, .. var volumes]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var release)
        && ulong.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var replicas)
        && (snapshot.Length == 0 || RecordLabels.IsPlainName(snapshot))
        && volumes.All(RecordLabels.IsPlainName)
            ? new(release, replicas, snapshot) { Volumes = string.Join(',', volumes) }
            : null;

    public static string Command(string project, int release, string? snapshot, IEnumerable<string> volumes) =>
        $"skep rollback {project} --to {release} --with-data{(snapshot is [_, ..] ? $" --snapshot {snapshot}" : "")}"
        + string.Concat(volumes.Select(volume => $" --volume {volume}"));

    public string CommandFor(string project) =>
        Command(project, Release, Snapshot, Volumes.Split(',', StringSplitOptions.RemoveEmptyEntries));

    public override string ToString() =>
        FormattableString.Invariant($"{Release},{Replicas},{Snapshot}{(Volumes.Length > 0 ? "," : "")}{Volumes}");
}
