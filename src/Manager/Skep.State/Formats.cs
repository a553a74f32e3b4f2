using MutationKind = Skep.State.Mutation.KindOneofCase;
using RecordKind = Skep.State.SnapshotRecord.KindOneofCase;

namespace Skep.State;

/// <summary>
/// The first format that knows each kind of change, and each kind of record in a snapshot. Entries and snapshots are written in the oldest format that has all that is in them, and a leader
/// makes no change that a member does not know yet. So managers of two versions work together, and a version can be put back until something new was used.
/// </summary>
public static class Formats
{
    /// <exception cref="ArgumentOutOfRangeException">The kind is new, and nobody has said here which format it needs.</exception>
    public static uint Of(MutationKind change) => change switch
    {
        MutationKind.PutCluster or MutationKind.PutManager or MutationKind.RemoveManager => 1,
        MutationKind.PutNode or MutationKind.SetNodeStatus or MutationKind.RemoveNode or MutationKind.SetNodeAttachments or MutationKind.SetNodeSession => 1,
        MutationKind.PutService or MutationKind.RemoveService or MutationKind.PutNetwork or MutationKind.RemoveNetwork => 1,
        MutationKind.PutSecret or MutationKind.RemoveSecret or MutationKind.PutConfig or MutationKind.RemoveConfig => 1,
        MutationKind.CreateTasks or MutationKind.CreateAttachment or MutationKind.AllocateTask or MutationKind.AssignTask or MutationKind.SetTaskDesiredState or MutationKind.SetTaskStatus or MutationKind.RemoveTasks => 1,
        MutationKind.AssignTasks => 2,
        MutationKind.PutErrandRecord or MutationKind.RemoveErrandRecord => 3,
        MutationKind.PutNamespace or MutationKind.RemoveNamespace => 4,
        MutationKind.PutToken or MutationKind.RemoveToken => 5,
        MutationKind.PutReplicatedVolume or MutationKind.RemoveReplicatedVolume => 6,
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "no format"),
    };

    /// <inheritdoc cref="Of(MutationKind)"/>
    public static uint Of(RecordKind record) => record switch
    {
        RecordKind.Header or RecordKind.Trailer or RecordKind.Cluster or RecordKind.Manager or RecordKind.Node or RecordKind.Session => 1,
        RecordKind.Service or RecordKind.Network or RecordKind.Secret or RecordKind.Config or RecordKind.TaskSpec or RecordKind.Task => 1,
        RecordKind.ErrandRecord => 2,
        RecordKind.Namespace => 3,
        RecordKind.Token => 4,
        RecordKind.ReplicatedVolume => 5,
        _ => throw new ArgumentOutOfRangeException(nameof(record), record, "no format"),
    };

    internal static uint NewestOfChanges() => Enum.GetValues<MutationKind>().Where(change => change != MutationKind.None).Max(Of);

    internal static uint NewestOfRecords() => Enum.GetValues<RecordKind>().Where(record => record != RecordKind.None).Max(Of);
}
