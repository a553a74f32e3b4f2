using Skep.Leader;
using Skep.State;

namespace Skep.UnitTests.Leader;

/// <summary>A log whose entries are committed as soon as they are proposed.</summary>
internal sealed class CommitsAtOnce(StateStore store) : IProposer, IProposalSequence
{
    public bool NeedsReadBarrier => false;

    public IProposalSequence BeginSequence() => this;

    public Task ReadBarrierAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task ProposeAsync(ReadOnlyMemory<byte> entry, BatchChanges? made, CancellationToken cancellation)
    {
        store.Apply(Batch.Parser.ParseFrom(entry.Span));
        return Task.CompletedTask;
    }
}
