using Skep.Hosts;
using Skep.Hosts.Addons;
using Skep.Stacks;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>Says how the servers differ from what a command that has succeeded promises. It asks no code of Skep's.</summary>
internal sealed class LifecycleReferee(Datacenter datacenter, Cloud cloud)
{
    private State.ClusterState State => datacenter.Cluster.State;

    /// <param name="excused">Hosts that could not be told to leave. Their nodes are removed all the same.</param>
    public IEnumerable<string> DifferencesFrom(ClusterSpec spec, IReadOnlySet<Server> excused)
    {
        if (spec.ClusterId != Datacenter.ClusterId)
            yield return "the file does not name the cluster";
        if (cloud.Machines.Count != spec.Groups.Sum(group => group.Count))
            yield return $"there are {cloud.Machines.Count} machines";
        var roles = spec.Hosts.ToDictionary(host => datacenter.Find(host.Target)!, host => host.Role);
        foreach (var machine in cloud.Machines)
            roles[datacenter.Servers.Single(server => server.Name == machine.Name)] = HostRole.Worker;
        foreach (var server in datacenter.Servers)
        {
            if (roles.TryGetValue(server, out var role) && DifferenceOf(server, role, spec) is { } difference)
                yield return $"{server.Name} {difference}";
            if (!roles.ContainsKey(server) && server.IsMember && !excused.Contains(server))
                yield return $"{server.Name} has not left";
        }
        foreach (var node in State.Nodes.Values.Where(node => roles.Keys.All(server => server.Host.NodeId != node.Id)))
            yield return $"the node {node.Description?.Hostname} is still there";
        foreach (var addon in spec.Addons.Where(addon => datacenter.Cluster.FindService(Releases.ServiceOf(addon.Addon)) is null))
            yield return $"{addon.Addon.Title} does not run";
    }

    public IEnumerable<string> DifferencesAfterUpgrade() =>
        from addon in Addon.All
        let image = datacenter.Cluster.FindService(Releases.ServiceOf(addon))?.Spec.Task.Container.Image
        where image is not null && image != SystemImage.NameOf(Releases.Tag)
        select $"{addon.Title} runs {image}";

    public IEnumerable<string> DifferencesAfterRecovery()
    {
        var labels = State.Cluster!.Spec.Annotations.Labels;
        if (labels.GetValueOrDefault(Wire.AutomationLabels.Paused) == "true" || labels.ContainsKey(Docker.VolumeLabels.Recovery))
            yield return "automation or backups are still paused";
        if (datacenter.Cluster.FindService(Releases.ServiceOf(Addon.Backups)) is null)
            yield return "the backup scheduler does not run";
        foreach (var server in datacenter.Servers.Where(server => server.RecoveryMark is not null))
            yield return $"the recovery is unfinished on {server.Name}";
    }

    public IEnumerable<string> DifferencesAfterUninstall(ClusterSpec spec, bool deletesData)
    {
        if (spec.ClusterId is not null)
            yield return "the file still names the cluster";
        foreach (var server in spec.Hosts.Select(host => datacenter.Find(host.Target)!))
        {
            if (server.IsMember || server.Skepd is not null || server.SystemImages.Count > 0 || (deletesData && server.Data.Any()))
                yield return $"{server.Name} still has Skep or its data";
        }
    }

    private string? DifferenceOf(Server server, HostRole role, ClusterSpec spec)
    {
        var (id, isManager) = (server.Host.NodeId, role == HostRole.Manager);
        var node = State.Nodes.GetValueOrDefault(id);
        return node is null ? "is no node"
            : datacenter.IsVoter(id) != isManager || datacenter.IsWantedAsManager(id) != isManager ? $"is no {role}"
            : isManager && server.Skepd != (spec.SkepVersion ?? server.Skepd) ? $"has skepd {server.Skepd}"
            : !server.Engine!.StartsWith(spec.EngineVersion ?? "", StringComparison.Ordinal) ? $"has engine {server.Engine}"
            : !isManager && node.Spec.Availability != Wire.NodeSpec.Types.Availability.Active ? "takes no tasks"
            : null;
    }
}
