namespace Skep.Raft;

/// <summary>
/// The stored log, as the core reads it. It contains what is persisted, in the order of the <see cref="Ready"/>s, and must not change during a call into the core.
/// Reads are frequent, so they should be answered from memory.
/// </summary>
public interface ILogView
{
    /// <summary>
    /// Read once, at the start: the hard state, and the snapshot from which the application restored its state (<see cref="SnapshotMetadata.None"/> if there is
    /// none). Committed entries after that snapshot are handed out again.
    /// </summary>
    (HardState HardState, SnapshotMetadata Snapshot) InitialState();

    /// <summary>The first index that <see cref="Entries"/> can return: 1 for a new log, otherwise the compacted index + 1.</summary>
    ulong FirstIndex { get; }

    /// <summary>The last index, or FirstIndex - 1 if there are no entries.</summary>
    ulong LastIndex { get; }

    /// <summary>The term of the entry at an index in [FirstIndex - 1, LastIndex]; 0 for index 0.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The index is outside this range.</exception>
    ulong Term(ulong index);

    /// <summary>
    /// The entries from <paramref name="lo"/> up to but not including <paramref name="hi"/>, cut after <paramref name="maxBytes"/> of <see cref="Entry.Size"/>.
    /// Returns at least one entry if lo &lt; hi.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The range is not within [FirstIndex, LastIndex + 1].</exception>
    IReadOnlyList<Entry> Entries(ulong lo, ulong hi, ulong maxBytes);

    /// <summary>
    /// The newest snapshot that can be sent to a follower, or <see cref="SnapshotMetadata.None"/> if there is none at the moment; the core then asks again. It must
    /// cover everything before FirstIndex.
    /// </summary>
    SnapshotMetadata Snapshot { get; }
}
