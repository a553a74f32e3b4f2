namespace Skep.Raft;

/// <summary>
/// The work for the application, in this order: persist <see cref="Snapshot"/>, then <see cref="Entries"/>, then <see cref="HardState"/>, in one synced write if
/// <see cref="MustSync"/>; send <see cref="Messages"/>; install the snapshot and apply <see cref="CommittedEntries"/>; answer the <see cref="ReadStates"/> whose
/// index is applied; call <see cref="RawNode.Advance"/>. Between <see cref="RawNode.GetReady"/> and Advance, ticks and messages may be passed to the member.
/// </summary>
public sealed class Ready
{
    /// <summary>The leader and the role; null if unchanged since the last Ready.</summary>
    public SoftState? SoftState { get; init; }

    /// <summary>Null if unchanged since the last Ready. Its Commit never exceeds what is persisted together with this Ready.</summary>
    public HardState? HardState { get; init; }

    /// <summary>The entries to persist. If the index of the first one is already stored, they replace everything from there on.</summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    /// <summary>The snapshot to install. It replaces the whole log and the application's whole state. The transport has already received its content.</summary>
    public SnapshotMetadata? Snapshot { get; init; }

    /// <summary>
    /// The entries to apply, in order. They are already persisted here, so they may be applied while the rest is being written. For each
    /// <see cref="EntryKind.ConfChange"/>, call <see cref="RawNode.ApplyConfChange"/> before Advance.
    /// </summary>
    public IReadOnlyList<Entry> CommittedEntries { get; init; } = [];

    /// <summary>The messages to send when everything above is persisted. Those without <see cref="Message.AwaitsPersistence"/> may be sent earlier.</summary>
    public IReadOnlyList<Message> Messages { get; init; } = [];

    /// <summary>The reads whose index is now known.</summary>
    public IReadOnlyList<ReadState> ReadStates { get; init; } = [];

    /// <summary>
    /// True if Entries, Snapshot, or HardState's Term or Vote must survive a power cut before messages are sent, or its Commit before a change of the membership is applied.
    /// False if only Commit changed otherwise.
    /// </summary>
    public bool MustSync { get; init; }
}
