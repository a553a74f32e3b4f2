using Skep.Simulation.Deployments.Cluster;
using Skep.Simulation.Deployments.Users;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.Simulation.Deployments.Checks;

/// <summary>The project's services and containers at one moment.</summary>
internal sealed class Snapshot
{
    private readonly HashSet<string> _updating;
    private readonly List<string> _usableHosts;

    public Snapshot(SimulatedCluster cluster)
    {
        var services = cluster.ServicesOf(ComposeFile.Stack).ToList();
        Specs = new([.. services.Select(service => ServiceShape.Of(service, cluster.State))]);
        Running = cluster.Containers.Where(container => container is { IsRunning: true, IsWanted: true })
            .ToLookup(container => container.Service);
        Started = cluster.Containers.Count;
        Copies = [.. cluster.Hosts.SelectMany(host => host.Volumes.Values).Where(copy => copy.Writes.Count > 0)];
        _usableHosts = [.. cluster.Hosts.Where(host => host.TakesTasks).Select(host => host.Name)];
        _updating =
        [
            .. services.Where(service => service.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted)
                .Select(service => service.Spec.Annotations.Name),
        ];
    }

    public ComposeFile Specs { get; }

    /// <summary>By service. Containers that are stopping are not among them.</summary>
    public ILookup<string, Container> Running { get; }

    /// <summary>How many containers have ever started.</summary>
    public int Started { get; }

    /// <summary>The copies that hold data.</summary>
    public IReadOnlyList<VolumeCopy> Copies { get; }

    /// <summary>Whether a server runs its spec, and no update is in progress.</summary>
    public bool IsSettled(string name) =>
        Specs.Find(name) is { IsJob: false } spec && !_updating.Contains(name) && !Registry.IsBroken(spec.Task.Tag)
            && TaskDifference(spec) is null;

    /// <summary>How a service's spec differs from the wanted one; null if it does not.</summary>
    /// <param name="leavesJobs">Whether a job may have another version, or be missing.</param>
    public string? SpecDifference(string name, ServiceShape? wanted, bool leavesJobs)
    {
        var actual = Specs.Find(name);
        if (leavesJobs && wanted?.IsJob != false && actual?.IsJob != false)
            return null;
        // A spec without a digest is right if its containers are.
        var isEqual = wanted is null || actual is null
            ? wanted == actual
            : wanted.Accepts(actual with { Task = actual.Task with { Digest = actual.Task.Digest ?? wanted.Task.Digest } });
        return isEqual
            ? null
            : $"{name} should be {wanted?.ToString() ?? "absent"}, and is {actual?.ToString() ?? "absent"}";
    }

    /// <summary>How a server's containers differ from the wanted ones; null if they do not.</summary>
    public string? TaskDifference(ServiceShape wanted)
    {
        var running = Running[wanted.Name].ToList();
        if (running.Find(container => !wanted.Task.Accepts(container.Shape)
            || !wanted.Fits(container.Host.Name)) is { } wrong)
            return $"{wrong} runs {wrong.Shape} instead of {wanted}";
        var count = wanted.Mode == Mode.Global ? _usableHosts.Count(wanted.Fits) : wanted.Replicas;
        return running.Count == count ? null : $"{wanted} has {running.Count} running containers instead of {count}";
    }

    public IEnumerable<string> NamesWith(ComposeFile file) =>
        Specs.Services.Concat(file.Services).Select(service => service.Name).Distinct();
}
