using Skep.Leader.Trust;
using NodeState = Skep.Wire.NodeStatus.Types.State;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.Errands.Faults;

/// <summary>The values of a report's fault field. A problem whose kind changes to a later one has got worse.</summary>
public enum FaultKind
{
    /// <summary>Any problem of the health report that has no other kind.</summary>
    Unhealthy,

    NodeDown,
    ServiceShort,
    TaskFlaps,
    UpdateStopped,
    QuorumAtRisk,
}

/// <summary>Something is wrong now, and has its own <see cref="FaultKind"/>.</summary>
/// <param name="Name">The node, service, task or manager.</param>
public readonly record struct Fault(FaultKind Kind, string Name)
{
    /// <summary>The name, but for a task that of its service.</summary>
    public string Owner => Kind == FaultKind.TaskFlaps ? Name[..Math.Max(0, Name.LastIndexOf('.'))] : Name;

    /// <summary>All that the state shows. Each service costs one look-up.</summary>
    public static IReadOnlyList<Fault> In(ClusterState state)
    {
        var faults = new List<Fault>();
        faults.AddRange(state.Nodes.Values.Where(node => node.Status?.State == NodeState.Down && node.IsTrusted())
            .Select(node => new Fault(FaultKind.NodeDown, HostnameOf(node) ?? node.Id)));
        foreach (var service in state.Services.Values)
        {
            var counts = state.Tasks.CountsOf(service.Id);
            var wanted = service.Spec.Replicated is { } replicated ? (long)replicated.Replicas
                : service.Spec.Global is null ? 0 : counts.WantedRunning;
            if (counts.Serving < wanted && !Leader.Schedules.Schedule.RunsToItsEnd(service.Spec))
                faults.Add(new Fault(FaultKind.ServiceShort, service.Spec.Annotations.Name));
            if (service.UpdateStatus?.State
                is UpdateState.Paused or UpdateState.RollbackStarted or UpdateState.RollbackPaused or UpdateState.RollbackCompleted)
                faults.Add(new Fault(FaultKind.UpdateStopped, service.Spec.Annotations.Name));
        }
        var voters = state.Managers.Values.Where(manager => manager.IsVoter).ToList();
        var lost = voters.Where(manager => manager.Unreachable).ToList();
        if (lost.Count > 0 && voters.Count - lost.Count <= (voters.Count / 2) + 1)
        {
            faults.AddRange(lost.Select(manager =>
                new Fault(FaultKind.QuorumAtRisk, HostnameOf(state.Nodes.GetValueOrDefault(manager.HostNodeId)) ?? manager.Addr)));
        }
        return faults;
    }

    private static string? HostnameOf(Wire.Node? node) => node?.Description is { Hostname.Length: > 0 } known ? known.Hostname : null;
}
