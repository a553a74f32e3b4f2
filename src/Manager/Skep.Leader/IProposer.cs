namespace Skep.Leader;

/// <summary>Adds entries to the replicated log.</summary>
public interface IProposer
{
    /// <summary>Starts the sequence for the batches of one term, each of which depends on the earlier ones.</summary>
    IProposalSequence BeginSequence();

    /// <summary>False if this manager leads and is the only one: its state then contains everything that was ever acknowledged.</summary>
    bool NeedsReadBarrier => true;

    /// <summary>See <see cref="IManager.ReadBarrierAsync"/>.</summary>
    /// <exception cref="LeadershipLostException">No leader is known, or it did not answer. The caller may try again.</exception>
    Task ReadBarrierAsync(CancellationToken cancellation);
}

/// <summary>Entries that depend on each other: after an entry was refused or lost, no later one is committed.</summary>
public interface IProposalSequence
{
    /// <summary>
    /// Completes when the entry is committed and applied to this manager's <see cref="State.StateStore"/>. Entries are committed in the order of the calls.
    /// </summary>
    /// <param name="entry">A <see cref="State.Batch"/>.</param>
    /// <param name="made">What the entry did to the working state; null: the batch is applied as on every other manager.</param>
    /// <param name="cancellation">Ends only the waiting, not the proposal.</param>
    /// <exception cref="LeadershipLostException">The entry was not committed, as far as is known.</exception>
    Task ProposeAsync(ReadOnlyMemory<byte> entry, State.BatchChanges? made, CancellationToken cancellation);
}

/// <summary>This manager does not lead, or no longer does.</summary>
/// <param name="outcomeUnknown">True: the next leader may still do what was asked. False: it was certainly not done, so the next leader may be asked.</param>
public sealed class LeadershipLostException(string message = "this manager is not the leader", bool outcomeUnknown = false, Exception? inner = null) : Exception(message, inner)
{
    public bool OutcomeUnknown { get; } = outcomeUnknown;
}
