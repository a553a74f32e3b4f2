using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Nodes;

/// <summary>Checks a node command by the containers and disks that it affects. It reads none of Skep's records.</summary>
internal sealed class NodeReferee
{
    private readonly SimulatedCluster _cluster;
    private readonly Violated _violated;
    private NodeCommand? _command;
    private HashSet<VolumeCopy> _inUse = [];
    private Dictionary<string, Wire.ServiceSpec> _specs = [];
    private Dictionary<string, int> _running = [];

    public NodeReferee(SimulatedCluster cluster, Provider provider, Violated violated)
    {
        (_cluster, _violated) = (cluster, violated);
        cluster.ContainerStarting += CheckStart;
        cluster.ContainerStopping += CheckStop;
        provider.Destroying += CheckDisk;
    }

    private IEnumerable<Container> Running => _cluster.Containers.Where(container => container is { IsRunning: true, IsWanted: true });

    public void Begin(NodeCommand command)
    {
        _command = command;
        _inUse = [.. Running.SelectMany(container => container.Volumes)];
        _running = Running.CountBy(container => container.Service).ToDictionary();
        _specs = _cluster.State.Services.Values.ToDictionary(service => service.Id, service => service.Spec);
    }

    public void CheckListed(NodeOutcome dryRun, NodeOutcome run)
    {
        if (run.Taken.Except(dryRun.Listed).FirstOrDefault() is { } host)
            _violated(Invariant.ListedDrain, $"{_command} takes {host} away, and its dry run lists [{string.Join(", ", dryRun.Listed)}]");
    }

    /// <summary>Call it when the cluster has settled.</summary>
    /// <param name="isSafe">Whether the flags name all that the dry run asked for.</param>
    public void End(NodeOutcome run, bool isSafe)
    {
        if (run.Outcome != Outcome.Succeeded && (isSafe || run.Outcome != Outcome.Refused))
            _violated(Invariant.NoLeftovers, $"{_command}: {run.Outcome} {run.Message}");
        if (run.Outcome == Outcome.Refused && !_cluster.Hosts.Any(host => host.Volumes.Count > 0))
            _violated(Invariant.NoLeftovers, $"{_command} is refused, although no host has a volume");
        foreach (var service in _cluster.State.Services.Values.Where(service => !IsSame(service.Spec, _specs[service.Id])))
            _violated(Invariant.NoLeftovers, $"{_command} leaves {service.Spec} instead of {_specs[service.Id]}");
        foreach (var node in _cluster.State.Nodes.Values.Where(node => node.Spec.Annotations.Labels.Keys.Any(IsTemporary)))
            _violated(Invariant.NoLeftovers, $"{_command} leaves {node.Spec} on {node.Description.Hostname}");
        _command = null;
    }

    private static bool IsTemporary(string label) => label is Docker.SpareManagers.MaintenanceLabel || label.StartsWith("skep.drain.", StringComparison.Ordinal);

    private static bool IsSame(Wire.ServiceSpec one, Wire.ServiceSpec other) =>
        one.Annotations.Equals(other.Annotations) && (one.Task.Placement ?? new()).Equals(other.Task.Placement ?? new());

    private void CheckStart(Container container)
    {
        foreach (var copy in container.Volumes.Where(copy => _command?.Abandoned.Contains(copy.Name) == false && !container.IsGlobal))
        {
            if (!_inUse.Contains(copy) && _inUse.FirstOrDefault(used => used.Name == copy.Name) is { } used)
                _violated(Invariant.SameCopy, $"{_command} starts {container}, and {copy.Name} is on {used.Host.Name}");
        }
    }

    private void CheckStop(Container container)
    {
        if (_command is null || _cluster.FindService(container.Service)?.Spec.Update?.Order != Wire.UpdateConfig.Types.UpdateOrder.StartFirst)
            return;
        var others = Running.Count(other => other.Service == container.Service);
        if (others < _running.GetValueOrDefault(container.Service) && _cluster.Hosts.Any(host => host != container.Host && host.TakesTasks))
            _violated(Invariant.StartFirst, $"{_command} stops {container}, and {others} of {_running[container.Service]} tasks run");
        // Without another node, the service cannot stay whole.
        _running[container.Service] = Math.Min(others, _running.GetValueOrDefault(container.Service));
    }

    private void CheckDisk(SimulatedHost host)
    {
        if (host.Volumes.Values.FirstOrDefault(copy => copy.Writes.Count > 0 && _command?.Abandoned.Contains(copy.Name) == false) is { } lost)
            _violated(Invariant.KeptDisk, $"{_command} destroys {host.Name} with {lost.Name}");
    }
}
