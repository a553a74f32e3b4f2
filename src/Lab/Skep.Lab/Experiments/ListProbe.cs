using System.Diagnostics;

namespace Skep.Lab.Experiments;

/// <summary>A client that lists nodes and services all the time, as operators do. It measures how long that takes, and how many tasks run.</summary>
/// <param name="clock">Returns the seconds since the experiment began.</param>
internal sealed class ListProbe(string service, Timeline timeline, Func<double> clock)
{
    private static readonly TimeSpan NodesPause = TimeSpan.FromMilliseconds(500);

    /// <summary>This pause is shorter, because it decides how exact the time is at which all tasks run.</summary>
    private static readonly TimeSpan ServicesPause = TimeSpan.FromMilliseconds(250);

    private long _running;
    private int _errors;

    /// <summary>How many tasks of the service run, by the last answer.</summary>
    public long Running => Interlocked.Read(ref _running);

    /// <summary>When the goal was reached for the first time, in seconds since the experiment began.</summary>
    public double? ReachedAt { get; private set; }

    /// <summary>How many requests failed.</summary>
    public int Errors => _errors;

    public Task ListNodesAsync(Func<SwarmApi> manager, CancellationToken cancellation) => RepeatAsync(NodesPause, async () =>
    {
        var began = Stopwatch.GetTimestamp();
        await manager().ReadAsync(SwarmApi.NodeList, cancellation);
        timeline.AddNodeList(clock(), Stopwatch.GetElapsedTime(began).TotalMilliseconds);
    }, cancellation);

    public Task ListServicesAsync(Func<SwarmApi> manager, long goal, CancellationToken cancellation) => RepeatAsync(ServicesPause, async () =>
    {
        var began = Stopwatch.GetTimestamp();
        var running = (await manager().RunningAsync(cancellation)).GetValueOrDefault(service);
        var now = clock();
        timeline.AddServiceList(now, Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        timeline.AddRunning(now, running);
        Interlocked.Exchange(ref _running, running);
        if (running >= goal)
            ReachedAt ??= now;
    }, cancellation);

    private async Task RepeatAsync(TimeSpan pause, Func<Task> list, CancellationToken cancellation)
    {
        try
        {
            for (; ; await Task.Delay(pause, cancellation))
            {
                try
                {
                    await list();
                }
                catch (CommandException)
                {
                    Interlocked.Increment(ref _errors);
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The end.
        }
    }
}
