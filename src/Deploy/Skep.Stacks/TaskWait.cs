using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Stacks;

/// <summary>
/// Waits for tasks. The Docker API has no events for them, so this polls. It keeps the command's leases. The caller
/// judges what each poll shows.
/// </summary>
/// <param name="timeout">Null for none.</param>
public sealed class TaskWait(DeployContext context, TimeSpan? timeout, Leases? leases = null)
{
    private long _began = context.Clock.GetTimestamp();
    private bool _hasPolled;

    /// <summary>For a command that holds no lease, and shows no progress.</summary>
    public TaskWait(DockerApi api, TimeSpan timeout)
        : this(new DeployContext(api, TimeProvider.System, new LineProgress(_ => { })), timeout)
    {
    }

    public TimeSpan Interval { get; set; } = Poller.DefaultInterval;

    public TimeSpan Elapsed => context.Clock.GetElapsedTime(_began);

    public bool HasTimedOut => Elapsed > timeout;

    /// <summary>Grants the whole timeout again, after some progress.</summary>
    public void Restart() => _began = context.Clock.GetTimestamp();

    /// <summary>Polls the tasks of one service, at once the first time.</summary>
    public Task<IReadOnlyList<Types.Task>> NextAsync(string service, CancellationToken cancellation) =>
        NextAsync(() => context.Api.Tasks.ListAsync(cancellation, Filter.Service(service)), cancellation);

    /// <summary>The same for a caller that needs other tasks, or their services and nodes too.</summary>
    public async Task<T> NextAsync<T>(Func<Task<T>> read, CancellationToken cancellation)
    {
        if (_hasPolled)
            await (leases?.PauseAsync(Interval, cancellation) ?? Task.Delay(Interval, context.Clock, cancellation));
        _hasPolled = true;
        return await read();
    }

    /// <summary>Shows what the command waits for, or after the timeout fails with the error.</summary>
    public void ShowOrFail(string state, string error)
    {
        if (HasTimedOut)
            throw new CommandException(error);
        context.Progress.Waiting(state);
    }
}
