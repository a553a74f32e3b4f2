namespace Skep.Manager;

/// <summary>Passes the batches of the leader's loop to the log.</summary>
public sealed class ReplicaProposer : IProposer
{
    private IReplica? _replica;

    /// <summary>Set once, before this manager can lead.</summary>
    public IReplica Replica
    {
        get => _replica ?? throw new InvalidOperationException("the log is not open yet");
        set => _replica = value;
    }

    public IProposalSequence BeginSequence() => new Sequence(Replica);

    public bool NeedsReadBarrier => !Replica.LeadsAlone;

    public Task ReadBarrierAsync(CancellationToken cancellation) => TranslateAsync(Replica.ReadBarrierAsync(cancellation));

    /// <summary>Turns the log's refusals into the exception that the leader's loop knows.</summary>
    /// <exception cref="LeadershipLostException">The log refused.</exception>
    private static async Task TranslateAsync(Task asked)
    {
        try
        {
            await asked;
        }
        catch (LogUnavailableException e)
        {
            throw new LeadershipLostException(e.Message, e.OutcomeUnknown, e);
        }
    }

    private sealed class Sequence(IReplica replica) : IProposalSequence
    {
        private readonly ProposalSequence _sequence = new();

        // The await is here, so that an error which the log finds in an entry is thrown where its outcome is awaited.
        public async Task ProposeAsync(ReadOnlyMemory<byte> entry, BatchChanges? made, CancellationToken cancellation) =>
            await TranslateAsync(replica.ProposeAsync(entry, _sequence, made, cancellation));
    }
}
