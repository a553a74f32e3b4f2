using Skep.Engines;
using Skep.Engines.Simulated;

namespace Skep.EndToEnd.Lab;

/// <summary>A worker of an architecture that no engine of the lab has. Its containers run nothing.</summary>
public sealed class SimulatedNode : IAsyncDisposable, IAgentObserver
{
    private readonly CancellationTokenSource _end = new();
    private readonly HeartbeatClock _clock = new(TimeProvider.System);
    private readonly SimulatedExecutor _executor = new(new(), new Random(1), TimeProvider.System);
    private NodeAgent? _agent;
    private Task _running = Task.CompletedTask;

    /// <param name="architecture">As uname prints it.</param>
    public async Task JoinAsync(Cluster cluster, string hostname, string architecture)
    {
        var manager = $"{cluster.Hosts.Address("h1")}:2377";
        var token = (await cluster.Docker("swarm join-token -q worker")).Out.Trim();
        var credentials = await new NodeCertificateClient(TimeProvider.System)
            .JoinAsync(manager, token, Wire.NodeSpec.Types.Availability.Active, _end.Token);
        var description = Descriptions.Of(hostname);
        description.Platform = new() { Architecture = architecture, Os = "linux" };
        _agent = new(credentials, [manager], new() { Description = description }, _clock, _executor, this, new Random(1),
            TimeProvider.System);
        _running = _agent.RunAsync(_end.Token);
        await cluster.WaitForNode(hostname, "Ready");
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAny(_running);
        _agent?.Dispose();
        _clock.Dispose();
        _executor.Dispose();
        _end.Dispose();
    }
}
