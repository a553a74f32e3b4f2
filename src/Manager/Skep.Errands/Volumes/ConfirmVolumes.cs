using System.Collections.Concurrent;
using Skep.Leader.Volumes;

namespace Skep.Errands.Volumes;

/// <summary>Does what skep volume confirm does.</summary>
/// <exception cref="ErrandException">Some volume is not confirmed.</exception>
public delegate Task VolumeConfirmer(IReadOnlyList<string> volumes, CancellationToken cancellation);

/// <summary>
/// Has volume records compared with the nodes' copies, after a restore of the state and when a node returns. A check for
/// which no service waits is given up after a few attempts, since the next backup or move makes it too.
/// </summary>
public sealed class ConfirmVolumes(VolumeConfirmer confirm, TimeProvider time) : IErrand
{
    private const int MaxAttempts = 3;

    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(10);

    private readonly ConcurrentQueue<string> _arrivals = new();
    private readonly HashSet<string> _returned = [];
    private readonly Dictionary<string, int> _attempts = [];
    private bool _hasNewNode;

    public string Name => "confirming volumes";

    public bool IsWokenBy(Change change)
    {
        if (PendingCheck.ReturnedBy(change) is { } node)
            _arrivals.Enqueue(node);
        if (!PendingCheck.MakesNodeUsable(change))
            return PendingCheck.MayBeCausedBy(change);
        Volatile.Write(ref _hasNewNode, true);
        return true;
    }

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        if (Interlocked.Exchange(ref _hasNewNode, false))
            _attempts.Clear();
        while (_arrivals.TryDequeue(out var node))
            _returned.Add(node);
        var pending = run.Store.Read(state => PendingCheck.In(state, _returned, time.GetUtcNow()));
        foreach (var settled in _attempts.Keys.Except(pending.Select(check => check.Volume)).ToList())
            _attempts.Remove(settled);
        var open = pending.Where(check => check.IsUrgent || _attempts.GetValueOrDefault(check.Volume) < MaxAttempts).ToList();
        if (open.Count == 0)
        {
            // A drained node is asked once it is active.
            run.Store.Read(state => _returned.RemoveWhere(id => !state.Nodes.TryGetValue(id, out var node) || PendingCheck.IsUsable(node)));
            return Timeout.InfiniteTimeSpan;
        }
        if (open.FindAll(check => !check.IsBusy) is [_, ..] due)
            await CheckAsync(due, run);
        return s_retry;
    }

    private async Task CheckAsync(List<PendingCheck> due, ErrandRun run)
    {
        var volumes = due.ConvertAll(check => check.Volume);
        try
        {
            await confirm(volumes, run.Ending);
            volumes.ForEach(volume => _attempts[volume] = MaxAttempts);
        }
        catch (ErrandException)
        {
            volumes.ForEach(volume => _attempts[volume] = _attempts.GetValueOrDefault(volume) + 1);
            // The first attempt after a restore may come before this manager serves its API.
            if (due.Exists(check => check.IsUrgent && _attempts[check.Volume] > 1))
                throw;
        }
    }
}
