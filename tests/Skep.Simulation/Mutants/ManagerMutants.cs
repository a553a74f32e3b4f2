using Skep.Leader;
using Skep.State;

namespace Skep.Simulation.Mutants;

/// <summary>A status is answered, and now and then never said to the leader.</summary>
internal sealed class ForgetsStatuses : Seams
{
    public override IManager SeenByNodes(IManager manager, TimeProvider time) => new Forgetful(manager);

    private sealed class Forgetful(IManager manager) : ManagerWrapper(manager)
    {
        private int _count;

        public override Task<TReply> SubmitAsync<TReply>(Input<TReply> input, CancellationToken cancellation = default) =>
            input is TaskStatusReports && ++_count % 20 == 0 ? Task.FromResult(default(TReply)!) : base.SubmitAsync(input, cancellation);
    }
}

/// <summary>Complete assignments are made from a state that lags, without waiting for what is committed.</summary>
internal sealed class SendsStaleAssignments : Seams
{
    public override IManager SeenByNodes(IManager manager, TimeProvider time) => new Lagging(manager, time);

    private sealed class Lagging(IManager manager, TimeProvider time) : ManagerWrapper(manager)
    {
        /// <summary>Long enough for the first message, which waits for its turn after the barrier.</summary>
        private static readonly TimeSpan Lag = TimeSpan.FromMilliseconds(100);

        private readonly StateStore _late = new();
        private int _barriers;
        private long? _barrierAt;

        public override StateStore Store => _barrierAt is { } at && time.GetElapsedTime(at) < Lag ? _late : base.Store;

        public override Task ReadBarrierAsync(CancellationToken cancellation = default)
        {
            if (_barriers++ % 5 == 0)
                _late.Reset(base.Store.Read(state => state.Clone()));
            _barrierAt = time.GetTimestamp();
            return Task.CompletedTask;
        }
    }
}

/// <summary>API reads are answered from whatever state a manager has.</summary>
internal sealed class ReadsStaleState : Seams
{
    public override bool ReadsAreFresh => false;
}

/// <summary>A manager believes its own list of users without asking the leader.</summary>
internal sealed class TrustsOwnUsers : Seams
{
    public override IManager SeenByUsers(IManager manager) => new Trusting(manager);

    private sealed class Trusting(IManager manager) : ManagerWrapper(manager)
    {
        public override Task ReadBarrierAsync(CancellationToken cancellation = default) => Task.CompletedTask;
    }
}

/// <summary>An input is sent to the next leader although the last one may have done it.</summary>
internal sealed class RetriesWhatMayBeDone : Seams
{
    public override bool LostCallsAreUndone => true;
}

/// <summary>A manager seen through something that changes one thing.</summary>
internal abstract class ManagerWrapper(IManager manager) : IManager
{
    public ManagerSelf Self => manager.Self;

    public virtual StateStore Store => manager.Store;

    public bool IsLeader => manager.IsLeader;

    public virtual Task ReadBarrierAsync(CancellationToken cancellation = default) => manager.ReadBarrierAsync(cancellation);

    public virtual Task<TReply> SubmitAsync<TReply>(Input<TReply> input, CancellationToken cancellation = default) => manager.SubmitAsync(input, cancellation);
}
