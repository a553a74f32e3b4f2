namespace Skep.Daemon.Swarm;

/// <summary>
/// Waits until the engine of this host answers, and lets it join the cluster. This must end before the host's stage in its cluster changes, or the engine
/// would join a cluster that its host is just leaving.
/// </summary>
internal sealed class EngineWatch(TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private BackgroundWork _watching = new(time, logger);

    /// <summary>Begins a watch that goes on after a failure. The earlier one must have ended, or this is the last that it does.</summary>
    public void Begin(string name, Func<CancellationToken, Task> watch)
    {
        _watching.End();
        _watching = new BackgroundWork(time, logger);
        _watching.Keep(name, watch);
    }

    public bool HasEnded => _watching.IsIdle;

    /// <summary>Cancels the watch, and completes when it has ended.</summary>
    public ValueTask EndAsync() => _watching.DisposeAsync();

    public ValueTask DisposeAsync() => EndAsync();
}
