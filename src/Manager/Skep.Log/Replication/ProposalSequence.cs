namespace Skep.Log.Replication;

/// <summary>
/// Proposals that depend on each other. The caller need not wait for the outcome of one before it makes the next. If one is refused, or the term changes, all later
/// ones are refused: a log that holds the second without the first cannot be applied.
/// </summary>
/// <remarks>
/// A refusal does not always end the leadership: during a transfer, or while too much is uncommitted, the next proposal could be accepted. It could change a task
/// whose creation, one entry before, was refused.
/// </remarks>
public sealed class ProposalSequence
{
    // Used only on the replica's thread.
    private ulong _term;
    private bool _broken;

    internal bool MayGoOn(ulong term) => !_broken && (_term == 0 || _term == term);

    internal void Proposed(bool accepted, ulong term)
    {
        _broken |= !accepted;
        if (accepted)
            _term = term;
    }
}
