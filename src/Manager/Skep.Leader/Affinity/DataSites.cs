using Skep.Docker;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Affinity;

/// <summary>The sites that a service prefers by default: those of the pinned data on its networks.</summary>
/// <param name="Holders">The names of the services with that data.</param>
internal sealed record DataSites(IReadOnlySet<string> Sites, IReadOnlyList<string> Holders)
{
    /// <returns>Null if it prefers none.</returns>
    public static DataSites? Of(ClusterState state, AffinityIndex index, Service service)
    {
        if (!FollowsData(state, index, service))
            return null;
        // Skep's own networks connect projects that have nothing to do with each other.
        var holders = NetworksOf(service)
            .Where(id => state.Networks.TryGetValue(id, out var network) && !network.Spec.Ingress
                && !VolumeLabels.IsSkeps(network.Spec.Annotations.Labels))
            .SelectMany(index.WithDataOn).Distinct().Select(id => state.Services[id])
            .ToLookup(holder => StackOf(holder) == StackOf(service));
        return Of(state, holders[true]) ?? Of(state, holders[false]);
    }

    /// <summary>Whether it would follow data on its networks, but they have none.</summary>
    public static bool IsOpen(ClusterState state, AffinityIndex index, Service service) =>
        NetworksOf(service).Any() && FollowsData(state, index, service) && Of(state, index, service) is null;

    public static string? SiteOf(Node? node) => node?.Spec?.Annotations?.Labels.GetValueOrDefault(AffinityRule.SiteLabel);

    public static string StackOf(Service service) => service.Spec.Annotations.Labels.GetValueOrDefault(DockerLabels.Stack, "");

    public static IEnumerable<string> NetworksOf(Service service) =>
        (service.Spec.Task.Networks.Count > 0 ? service.Spec.Task.Networks : service.Spec.Networks).Select(network => network.Target);

    public static bool HasLocalData(Service service) =>
        service.Spec is { Replicated: not null, Task.Container.Mounts: { Count: > 0 } mounts }
        && mounts.Any(mount => IsLocalData(mount, service));

    /// <summary>The node of its volume records; null if it has none.</summary>
    public static string? RecordedNodeOf(ClusterState state, Service service) => service.Spec is { Global: null, GlobalJob: null } spec
        ? VolumePin.Of(state, spec.Annotations, spec.Task)?.Record.NodeId
        : null;

    private static bool FollowsData(ClusterState state, AffinityIndex index, Service service) =>
        index.HasSites && service.Spec.Task.Placement is not { Preferences.Count: > 0 } && AffinityRule.PrefersData(service.Spec.Annotations.Labels)
        && !VolumeLabels.IsSkeps(service.Spec.Annotations.Labels) && !IsPinned(state, service);

    private static bool IsLocalData(Mount mount, Service service) => Movability.IsData(mount) && (mount.Type == Mount.Types.Type.Bind
        ? !mount.Readonly && MountStorage.OfPath(mount.Source, service.Spec.Annotations.Labels) == StorageKind.Local
        : VolumePin.CanHaveRecord(mount) && mount.VolumeOptions?.Labels.ContainsKey(VolumeLabels.Unprotected) != true);

    private static bool IsPinned(ClusterState state, Service service) => HasLocalData(service)
        && (service.Spec.Task.Placement is { Constraints.Count: > 0 } || RecordedNodeOf(state, service) is not null);

    private static DataSites? Of(ClusterState state, IEnumerable<Service> holders)
    {
        var found = (
            from holder in holders
            where IsPinned(state, holder)
            from site in NodesOf(state, holder).Select(SiteOf).OfType<string>().Distinct()
            select (holder.Spec.Annotations.Name, Site: site)).ToList();
        return found.Count == 0 ? null : new(found.Select(one => one.Site).ToHashSet(), [.. found.Select(one => one.Name).Distinct()]);
    }

    /// <summary>Where its data is, or can be if it has no task yet.</summary>
    private static IEnumerable<Node?> NodesOf(ClusterState state, Service holder)
    {
        if (RecordedNodeOf(state, holder) is { } recorded)
            return [state.Nodes.GetValueOrDefault(recorded)];
        var placed = state.Tasks.OfService(holder.Id).Where(TaskDomains.IsPlaced).Select(task => task.NodeId).ToHashSet();
        if (placed.Count > 0)
            return placed.Select(id => state.Nodes.GetValueOrDefault(id));
        var constraints = Eligibility.ConstraintsOf(holder);
        return state.Nodes.Values.Where(node => Eligibility.Match(constraints, node, NodeRoles.Of(state, node)));
    }
}
