namespace Skep.Log.Replication;

/// <summary>
/// Applies the committed entries. Unless a method says otherwise, the replica's thread makes all calls and writes nothing meanwhile, so they must return soon. An
/// exception stops the replica: members that apply entries differently would end up with different states.
/// </summary>
public interface IStateMachine
{
    /// <summary>Applies one committed entry. Indexes increase, with gaps for the log's own entries.</summary>
    /// <param name="entry">The entry as it was proposed, on this manager or another. It may be kept, but must not be changed.</param>
    void Apply(ulong index, ReadOnlyMemory<byte> entry);

    /// <summary>Applies an entry that was proposed here with a note. The note spares the machine the work that the proposer has already done.</summary>
    void ApplyOwn(ulong index, ReadOnlyMemory<byte> entry, object note) => Apply(index, entry);

    /// <summary>Checks another member's entry before it is added to the log, because a bad entry could never be applied or removed. Returns the flaw, or null.</summary>
    string? FlawOf(ReadOnlyMemory<byte> entry) => null;

    /// <summary>Checks a whole state before <see cref="Restore"/> may get it. Returns the flaw, or null. Called on another thread.</summary>
    string? FlawOfSnapshot(ulong index, Stream snapshot) => null;

    /// <summary>Captures the present state in about a millisecond, by references to immutable objects.</summary>
    ISnapshotWriter CaptureSnapshot();

    /// <summary>Replaces the whole state by one that was captured at an index. Called at the start, and when a snapshot from another manager is installed.</summary>
    void Restore(ulong index, Stream snapshot);
}
