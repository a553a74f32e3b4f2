using System.Globalization;

namespace Skep.Docker;

/// <summary>The label <see cref="VolumeLabels.DataRollback"/> of a service that a rollback with data has stopped.</summary>
/// <param name="Release">The release that is to start it.</param>
/// <param name="Replicas">Before the stop.</param>
/// <param name="Snapshot">The snapshot or kept copy that the user has named; empty for none.</param>
public sealed record RollbackStop(int Release, ulong Replicas, string Snapshot)
{
    /// <summary>Deployers can set the label, and admins run its command, so nothing else is accepted.</summary>
    public static RollbackStop? Parse(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(VolumeLabels.DataRollback)?.Split(',') is [var number, var count, var snapshot]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var release)
        && ulong.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var replicas)
        && (snapshot.Length == 0 || RecordLabels.IsPlainName(snapshot))
            ? new(release, replicas, snapshot)
            : null;

    public static string Command(string project, int release, string? snapshot) =>
        $"skep rollback {project} --to {release} --with-data{(snapshot is [_, ..] ? $" --snapshot {snapshot}" : "")}";

    public string CommandFor(string project) => Command(project, Release, Snapshot);

    public override string ToString() => FormattableString.Invariant($"{Release},{Replicas},{Snapshot}");
}
