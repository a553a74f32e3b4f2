using System.Runtime.InteropServices;

namespace Skep.Engines.Simulated;

/// <summary>How simulated containers behave.</summary>
public sealed record SimulationOptions
{
    /// <summary>A start takes a random time between these two. Half of it is for creating the container, half for starting it.</summary>
    public TimeSpan MinStartLatency { get; init; } = TimeSpan.FromMilliseconds(200);

    public TimeSpan MaxStartLatency { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The share of starts that fail, from 0 to 1.</summary>
    public double FailRate { get; init; }
}

/// <summary>
/// The containers of all agents of a process; each is only a name in a table. The table keeps every container that was ever started, to notice when one is started
/// again. That must not happen, because a failed task is replaced by a task with another id.
/// </summary>
public sealed class SimulatedExecutor : IExecutor, IDisposable
{
    private static readonly TimeSpan Grain = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, bool> _isRunning = [];
    private readonly DueQueue<(Operation Operation, Outcome Outcome)> _due;
    private readonly SimulationOptions _options;
    private readonly Random _random;
    private long _started;
    private long _restarted;

    /// <param name="random">Chooses times and failures. It is used under a lock.</param>
    public SimulatedExecutor(SimulationOptions options, Random random, TimeProvider time)
    {
        _options = options;
        _random = random;
        _due = new DueQueue<(Operation Operation, Outcome Outcome)>(static end => end.Operation.Complete(end.Outcome), Grain, time);
    }

    /// <summary>How many containers were started, including those that were started again.</summary>
    public long Started => Interlocked.Read(ref _started);

    /// <summary>How many containers were started for a task that had been started before, on any node of this process.</summary>
    public long Restarted => Interlocked.Read(ref _restarted);

    public Outcome? Begin(Operation operation) => Begin(operation, 1);

    internal Outcome? Begin(Operation operation, double slowness)
    {
        lock (_lock)
        {
            switch (operation.Kind)
            {
                case TaskOperation.Prepare:
                    return After(operation, HalfOfLatency() * slowness, Outcome.Done);
                case TaskOperation.Start:
                    Start(operation.TaskId);
                    return After(operation, HalfOfLatency() * slowness, Fails() ? new Outcome("task: non-zero exit (1)") : Outcome.Done);
                case TaskOperation.Wait:
                    return _isRunning.GetValueOrDefault(operation.TaskId) ? null : new Outcome("No such container");
                default:
                    Stop(operation.TaskId);
                    return Outcome.Done;
            }
        }
    }

    public void Remove(string taskId)
    {
        lock (_lock)
            Stop(taskId);
    }

    public void Dispose() => _due.Dispose();

    private void Start(string taskId)
    {
        _started++;
        ref var isRunning = ref CollectionsMarshal.GetValueRefOrAddDefault(_isRunning, taskId, out var isOld);
        if (isOld)
            _restarted++;
        isRunning = true;
    }

    private void Stop(string taskId)
    {
        if (_isRunning.ContainsKey(taskId))
            _isRunning[taskId] = false;
    }

    private bool Fails() => _options.FailRate > 0 && _random.NextDouble() < _options.FailRate;

    private TimeSpan HalfOfLatency() => (_options.MinStartLatency + ((_options.MaxStartLatency - _options.MinStartLatency) * _random.NextDouble())) / 2;

    private Outcome? After(Operation operation, TimeSpan delay, Outcome outcome)
    {
        if (delay <= TimeSpan.Zero)
            return outcome;
        _due.Add((operation, outcome), delay);
        return null;
    }
}
