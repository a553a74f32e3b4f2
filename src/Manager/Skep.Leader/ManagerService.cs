using Microsoft.Extensions.Logging;
using Skep.Leader.Errands;

namespace Skep.Leader;

/// <summary>
/// Starts a <see cref="LeaderTerm"/> when this manager becomes the leader, and ends it when another manager leads. Passes each input to the leader, on whichever manager it is.
/// </summary>
/// <param name="rules">Creates the rules of a new term.</param>
/// <param name="seed">Creates 32 random bytes for each term.</param>
/// <param name="others">The connection to the leader while another manager leads; null: there is no other manager.</param>
/// <param name="errands">Creates the errands of a new term; null: there are none.</param>
public sealed class ManagerService(
    ManagerSelf self,
    StateStore store,
    IProposer proposer,
    Func<IReadOnlyList<IRule>> rules,
    Func<byte[]> seed,
    TimeProvider time,
    ILogger<ManagerService> logger,
    ILeaderLink? others = null,
    TaskScheduler? loopScheduler = null,
    Func<IReadOnlyList<IErrand>>? errands = null) : IManager, IAsyncDisposable
{
    /// <summary>The longest time that a caller waits for a leader. An election takes 1 to 2 s, and may need a second round.</summary>
    public static readonly TimeSpan LeaderPatience = TimeSpan.FromSeconds(8);

    private readonly Lock _termLock = new();
    private readonly BackgroundWork _work = new(time, logger);
    private readonly SharedBarrier _barrier = new(proposer.ReadBarrierAsync);
    private NextTerm? _next;
    private LeaderTerm? _term;
    private ErrandRunner? _errands;

    public ManagerSelf Self => self;

    public StateStore Store => store;

    public bool IsLeader => _term is not null;

    /// <summary>A term ended because the log refused a batch. If this manager still leads, it must start a new term.</summary>
    public event Action? TermEnded;

    /// <summary>The loop failed, or the log no longer takes entries. The daemon must be restarted.</summary>
    public event Action<Exception>? Failed;

    /// <summary>Prepares this manager's next term in the background.</summary>
    public void StartFollowing()
    {
        lock (_termLock)
        {
            if (_term is not null || _next is not null)
                return;
            var next = _next = new NextTerm(store, rules);
            _work.Start("preparing to take over as leader", _ => next.FollowAsync(), where: loopScheduler);
        }
    }

    /// <summary>Starts a term on this manager. Everything committed before must already be applied to the store.</summary>
    public void StartLeading()
    {
        lock (_termLock)
        {
            if (_term is not null)
                return;
            var began = time.GetTimestamp();
            using var next = _next ?? new NextTerm(store, rules);
            _next = null;
            var loop = new SwarmLoop(next.Take(), new IdSource(seed()), time.GetUtcNow());
            logger.WorkingStateMade(loop.State.Tasks.Count, time.GetElapsedTime(began).TotalMilliseconds);
            var term = new LeaderTerm(loop, proposer.BeginSequence(), _barrier.WaitAsync, time, logger,
                (ended, fault) => _work.Watch("stepping down as leader", OnTermEndedAsync(ended, fault)), loopScheduler);
            // This input must come before all others: it would undo a node's arrival that came first.
            term.Add(new WaitingInput(new LeadershipBegan(self.Id, self.Run)));
            _errands = new ErrandRunner(errands?.Invoke() ?? [], store, (input, cancellation) => TakeAsync(term, input, cancellation), _errands?.DisposeAsync().AsTask() ?? Task.CompletedTask, time, logger);
            _term = term;
        }
        logger.Leads();
    }

    /// <summary>
    /// Ends the term because another manager leads or is to lead. Waits for the batches that were handed to the log. Inputs that no turn has taken go to the next leader.
    /// </summary>
    public Task StopLeadingAsync() => _term is { } term ? StopAsync(term) : Task.CompletedTask;

    public async Task ReadBarrierAsync(CancellationToken cancellation = default)
    {
        // A single manager, which is common, needs no barrier. Its readers need not wait for the log.
        if (!proposer.NeedsReadBarrier)
            return;
        try
        {
            await _barrier.WaitAsync(cancellation);
        }
        catch (LeadershipLostException)
        {
            throw NoLeader();
        }
    }

    public async Task<TReply> SubmitAsync<TReply>(Input<TReply> input, CancellationToken cancellation = default)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return (TReply)(await SubmitOnceAsync(input, cancellation))!;
            }
            catch (LeadershipLostException e) when (!e.OutcomeUnknown && others is not null && time.GetElapsedTime(began) < LeaderPatience)
            {
                // The input was certainly not done, so the next leader may take it.
                await others.WaitForLeaderAsync(input.Lane, LeaderPatience - time.GetElapsedTime(began), cancellation);
            }
            catch (LeadershipLostException)
            {
                throw NoLeader();
            }
        }
    }

    /// <summary>Takes an input from this or another manager, if this manager leads.</summary>
    /// <exception cref="LeadershipLostException">This manager does not lead, or no longer does. The input was certainly not done.</exception>
    /// <exception cref="ControlException">The input was refused; or Unavailable: the outcome is unknown.</exception>
    public async Task<object?> TakeAsync(Input input, CancellationToken cancellation)
    {
        var (term, running) = (_term, _errands);
        if (term is null || running is null)
            throw new LeadershipLostException();
        return input is AskErrands ? ErrandStatus.ToJson(running.Status) : await TakeAsync(term, input, cancellation);
    }

    /// <summary>Raises <see cref="Failed"/>.</summary>
    public void Fail(Exception fault) => Failed?.Invoke(fault);

    public async ValueTask DisposeAsync()
    {
        await StopLeadingAsync();
        if (_errands is not null)
            await _errands.DisposeAsync();
        _next?.Dispose();
        _work.End();
    }

    private static async Task<object?> TakeAsync(LeaderTerm term, Input input, CancellationToken cancellation)
    {
        var waiting = new WaitingInput(input);
        term.Add(waiting);
        return await waiting.Done.Task.OrCancelledAsync(cancellation);
    }

    private async Task<object?> SubmitOnceAsync(Input input, CancellationToken cancellation)
    {
        if (_term is not null || others is null || input.StaysHere)
            return await TakeAsync(input, cancellation);
        var answer = await others.SubmitAsync(input, cancellation);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _work.Ending);
        try
        {
            // A caller must be able to read its own writes on this manager.
            await store.WaitForVersionAsync(answer.Version, ended.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The write is done. This manager has stopped, as after its demotion, and serves no more reads.
        }
        return answer.Value;
    }

    private async Task<bool> StopAsync(LeaderTerm term)
    {
        ErrandRunner? running;
        lock (_termLock)
        {
            if (_term != term)
                return false;
            _term = null;
            running = _errands;
        }
        running?.End();
        logger.LeadsNoMore();
        await term.DisposeAsync();
        // The working state of the next term must include the batches that are still being committed.
        await term.FinishedAsync();
        return true;
    }

    private async Task OnTermEndedAsync(LeaderTerm term, Exception? fault)
    {
        if (fault is not null)
        {
            logger.LoopFailed(fault, fault.Message);
            Fail(fault);
        }
        // A late notice from an earlier term is ignored.
        if (await StopAsync(term) && fault is null)
            TermEnded?.Invoke();
    }

    public static ControlException NoLeader() => new(ControlError.Unavailable,
        "The swarm does not have a leader. It's possible that too few managers are online. Make sure more than half of the managers are online.");
}
