using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Engine;

namespace Skep.Simulation.Deployments.Users;

/// <summary>Takes one worker at a time out of service, and brings it back.</summary>
internal sealed class NodeFaults(SimulatedCluster cluster, PlainDocker docker, FaultCount counts)
{
    /// <summary>Long enough for the manager to start the tasks of a lost node elsewhere.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(20);

    private SimulatedHost? _broken;

    public async Task BreakAsync()
    {
        await RepairAsync();
        var kind = cluster.Random.Next(6);
        if (kind == 0)
        {
            counts.Add("drained nodes");
            await docker.SetAvailabilityAsync(_broken = PickWorker(), "drain");
            await cluster.Loop.Delay(s_settling);
            return;
        }
        await PowerOffAsync();
        if (kind <= 2)
            return;
        var (host, nodeId) = (_broken!, _broken!.NodeId);
        Note(host, "leaves the cluster");
        host.Leave();
        cluster.HasLostNodes = true;
        if (cluster.Random.Next(3) > 0)
            await docker.RemoveNodeAsync(nodeId);
        if (kind == 3)
        {
            Note(host, "loses its disk");
            host.Volumes.Clear();
        }
    }

    public async Task PowerOffAsync()
    {
        if (_broken is not null)
            return;
        Note(_broken = PickWorker(), "loses power");
        await _broken.PowerOffAsync();
        await cluster.Loop.Delay(s_settling);
    }

    public async Task RepairAsync()
    {
        if (_broken is not { } host)
            return;
        _broken = null;
        if (host.IsUp)
        {
            await docker.SetAvailabilityAsync(host, "active");
        }
        else
        {
            Note(host, host.NodeId.Length > 0 ? "boots" : "joins under a new ID");
            await (host.NodeId.Length > 0 ? host.BootAsync() : host.JoinAsync());
        }
        await cluster.Loop.Delay(s_settling);
    }

    private SimulatedHost PickWorker() => cluster.Hosts[cluster.Random.Next(1, cluster.Hosts.Count)];

    private void Note(SimulatedHost host, string what)
    {
        counts.Add($"a host {what}");
        cluster.Trace.Note($"{host.Name} {what}");
    }
}
