using Skep.Docker;
using Skep.Leader.Automation;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Scaling;

/// <summary>Makes the built-in registry's replicas follow the nodes. See <see cref="RegistryReplicas"/>.</summary>
internal sealed class RegistryScaleRule : IRule
{
    private string? _serviceId;

    public bool HasWork { get; private set; }

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _serviceId = state.ServiceByName(BuiltInRegistry.Service)?.Id;
        HasWork = _serviceId is not null;
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case ServiceChange { New: { Spec.Annotations.Name: BuiltInRegistry.Service } service }:
                (_serviceId, HasWork) = (service.Id, true);
                break;
            case TaskChange { New: { } task } when task.ServiceId == _serviceId:
            case NodeChange or ClusterChange when _serviceId is not null:
                HasWork = true;
                break;
        }
    }

    public void Run(Turn turn)
    {
        if (!HasWork)
            return;
        HasWork = false;
        // Constraints mean that skep is setting it up. Other numbers are the operator's choice.
        if (turn.State.ServiceByName(BuiltInRegistry.Service) is not { Spec.Replicated.Replicas: > 0 and <= RegistryReplicas.Max } service
            || service.Spec.Task?.Placement is not { Constraints.Count: 0 } placement
            || turn.State.Cluster.IsPaused())
            return;
        var members = turn.State.Nodes.Values.Where(node => IsMember(node, placement));
        var present = service.Spec.Replicated.Replicas;
        var replicas = RegistryReplicas.Fit(
            present,
            available: members.Where(IsAvailable).Take(RegistryReplicas.Max).Count(),
            members: members.Take(RegistryReplicas.Max).Count(),
            running: turn.State.Tasks.CountsOf(service.Id).Serving);
        if (replicas == present)
            return;
        var edit = new ServiceEdit(turn, service);
        edit.Tell($"scaled from {present} to {replicas}", $"the registry keeps a copy on up to {RegistryReplicas.Max} nodes");
        edit.Service.Spec.Replicated.Replicas = replicas;
        edit.Save();
    }

    private static bool IsMember(Node node, Placement placement) =>
        node is { Owner.Length: 0, Description: { } description } && node.IsTrusted() && !NodeStates.IsDrained(node)
        && (placement.Platforms.Count == 0 || placement.Platforms.Any(platform => NodeFilters.Runs(description.Platform, platform)));

    private static bool IsAvailable(Node node) => node.Status?.State == NodeStatus.Types.State.Ready && !NodeStates.IsPaused(node);
}
