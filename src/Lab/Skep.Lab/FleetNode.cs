using Skep.Engines;

namespace Skep.Lab;

/// <summary>One engine of the fleet, which runs while it has power. Its methods must be called one at a time.</summary>
/// <param name="agent">The engine, which has its certificate already.</param>
internal sealed class FleetNode(NodeAgent agent) : IDisposable
{
    private CancellationTokenSource? _power;
    private Task _run = Task.CompletedTask;

    public void PowerOn()
    {
        _power?.Dispose();
        _power = new CancellationTokenSource();
        _run = agent.RunAsync(_power.Token);
    }

    /// <summary>Takes the power away, and returns when the agent has stopped.</summary>
    public async Task PowerOffAsync(bool losesTasks)
    {
        await _power!.CancelAsync();
        await _run.ContinueWith(static _ => { }, TaskScheduler.Default);
        if (losesTasks)
            agent.LoseTasks();
    }

    public void Dispose()
    {
        _power?.Dispose();
        agent.Dispose();
    }
}
