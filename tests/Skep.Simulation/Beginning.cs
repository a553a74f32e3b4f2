using Skep.Leader;
using Skep.Simulation.Managers;

namespace Skep.Simulation;

/// <summary>Makes the cluster as operators do, before any faults: the first manager, the others as learners and then voters, the nodes, a network.</summary>
internal sealed class Beginning(World world)
{
    /// <summary>So many of the last agents are left to join with a token.</summary>
    public int Donors { get; init; }

    public async Task RunAsync()
    {
        var first = world.Managers[0];
        first.Found(Cluster());
        while (first.Process is not { Service.IsLeader: true })
            await world.Loop.Delay(TimeSpan.FromMilliseconds(10));
        var manager = first.Process.Service;
        var operators = new Operator(world);
        await operators.ShowAsync(first);
        foreach (var host in world.Managers.Skip(1))
            await operators.JoinAsync(host, (ulong)host.Number + 1);
        foreach (var agent in world.Agents.SkipLast(Donors))
            await manager.SubmitAsync(new CertificateIssued(agent.NodeId, new Wire.Certificate { Cn = agent.NodeId, Role = Wire.NodeRole.Worker }, Wire.NodeSpec.Types.Availability.Active));
        var network = await manager.CallAsync<Wire.CreateNetworkResponse>(new Wire.CreateNetworkRequest
        {
            Spec = new Wire.NetworkSpec { Annotations = new Wire.Annotations { Name = "net" }, DriverConfig = new Wire.Driver { Name = "overlay" } },
        });
        world.NetworkId = network.Network.Id;
    }

    private static Wire.Cluster Cluster() => new()
    {
        Id = "cluster",
        Spec = new Wire.ClusterSpec
        {
            Annotations = new Wire.Annotations { Name = "default" },
            Orchestration = new Wire.OrchestrationConfig { TaskHistoryRetentionLimit = 2 },
            Dispatcher = new Wire.DispatcherConfig { HeartbeatPeriod = Google.Protobuf.WellKnownTypes.Duration.FromTimeSpan(TimeSpan.FromSeconds(5)) },
        },
        RootCa = new Wire.RootCA { CaCert = Google.Protobuf.ByteString.CopyFromUtf8("root") },
    };
}
