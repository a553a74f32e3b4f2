using Skep.Volumes.Helpers;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Moving;

/// <summary>
/// An unbroken history of a volume's data, with its last move. The record has it, and the mark of each copy that a move
/// has left behind has its name. Such a copy, unchanged, is an earlier state of the data.
/// </summary>
/// <param name="Source">The directory that the last move has left.</param>
/// <param name="Target">The directory to which it went.</param>
internal sealed record Lineage(string Name, string Source, string Target, string SourceNodeId, DateTimeOffset Moved)
{
    public static Lineage? Of(VolumeRecord? record) =>
        record?.Lineage?.Split(' ') is [var name, var source, var target, var node, var time]
        && DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var moved)
            ? new(name, source, target, node, moved)
            : null;

    /// <returns>Null if the data in this directory did not come from the recorded history.</returns>
    public static string? NameOf(VolumeRecord? record, VolumeReport current) =>
        Of(record) is { } lineage && (current.DirectoryId == lineage.Source || current.DirectoryId == lineage.Target) ? lineage.Name : null;

    /// <summary>Whether a copy is an earlier state of the data, and so need not be kept. After a great loss it may be the best one.</summary>
    public static bool Supersedes(string name, VolumeReport current, VolumeReport copy) =>
        copy.IsOldCopy && copy.Mark!.Lineage == name && !Retention.IsSharpDrop(copy.Bytes, current.Bytes);

    public override string ToString() => $"{Name} {Source} {Target} {SourceNodeId} {Moved:O}";
}
