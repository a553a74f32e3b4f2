using Skep.Planning.Nodes;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Nodes;

/// <summary>Creates, upgrades and destroys the workers' machines.</summary>
internal sealed class Provider(SimulatedCluster cluster)
{
    private readonly Dictionary<SimulatedHost, int> _engines = cluster.Hosts.ToDictionary(host => host, _ => 1);

    /// <summary>Raised before the disk goes.</summary>
    public event Action<SimulatedHost>? Destroying;

    public IEnumerable<SimulatedHost> Workers => cluster.Hosts.Skip(1).Where(_engines.ContainsKey);

    public IEnumerable<SimulatedHost> Unused => cluster.Hosts.Where(host => !_engines.ContainsKey(host));

    public int EngineOf(SimulatedHost host) => _engines[host];

    /// <summary>What the host answers over ssh.</summary>
    public DiskContents? DiskOf(Docker.Types.Node node) => new(
        cluster.Hosts.Single(host => host.Name == node.Description.Hostname).Volumes.Values
            .Where(copy => copy.Writes.Count > 0 && !cluster.DeniesVolumes).Select(copy => copy.Name).ToHashSet(),
        new HashSet<string>());

    public Task CreateAsync(SimulatedHost host, int engine)
    {
        cluster.Trace.Note($"{host.Name} is created");
        _engines[host] = engine;
        return cluster.Loop.Delay(cluster.Between(1, 5));
    }

    /// <summary>The restart may take long enough for the manager to lose the node.</summary>
    public async Task UpgradeAsync(SimulatedHost host, int engine)
    {
        var lost = host.PowerOffAsync();
        await (cluster.Random.Next(2) == 0 ? lost : cluster.Loop.Delay(cluster.Between(1, 10)));
        _engines[host] = engine;
        await host.BootAsync();
    }

    public void Destroy(string name)
    {
        var host = cluster.Hosts.Single(host => host.Name == name);
        cluster.Trace.Note($"{name} is destroyed");
        Destroying?.Invoke(host);
        _engines.Remove(host);
        host.Destroy();
    }
}
