using Skep.Leader.Trust;
using NodeState = Skep.Wire.NodeStatus.Types.State;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.Errands.Faults;

/// <summary>The kinds of faults that are reported.</summary>
public enum FaultKind
{
    NodeDown,
    ServiceShort,
    TaskFlaps,
    UpdateStopped,
    QuorumAtRisk,

    /// <summary>A problem of the verdict on health that none of the others tells of.</summary>
    Unhealthy,
}

/// <summary>A root cause in the verdict on health.</summary>
/// <param name="Name">The service, application or node that it is about.</param>
/// <param name="Text">With its advice.</param>
/// <param name="IsAboutNodes">Whether nodes are down or managers unreachable.</param>
public sealed record HealthProblem(string Name, string Text, bool IsAboutNodes);

/// <summary>Something is wrong now.</summary>
/// <param name="Name">The node, service, task or manager.</param>
internal readonly record struct Fault(FaultKind Kind, string Name)
{
    /// <summary>Makes the faults agree with the verdict. Each problem is reported once, by the most specific kind.</summary>
    public static IReadOnlyList<Fault> Judged(IEnumerable<Fault> faults, IReadOnlyList<HealthProblem> problems)
    {
        static string ServiceOf(Fault fault) => fault.Kind == FaultKind.TaskFlaps ? fault.Name[..Math.Max(0, fault.Name.LastIndexOf('.'))] : fault.Name;
        var (all, names) = (faults.ToList(), problems.Select(problem => problem.Name).ToHashSet());
        all.RemoveAll(fault => fault.Kind is FaultKind.ServiceShort or FaultKind.TaskFlaps && !names.Contains(ServiceOf(fault)));
        var told = all.Where(fault => fault.Kind is FaultKind.ServiceShort or FaultKind.TaskFlaps).Select(ServiceOf).ToHashSet();
        var hasLostNodes = all.Exists(fault => fault.Kind is FaultKind.NodeDown or FaultKind.QuorumAtRisk);
        var others = problems.Where(problem => !(problem.IsAboutNodes ? hasLostNodes : told.Contains(problem.Name)));
        return [.. all, .. others.Select(problem => new Fault(FaultKind.Unhealthy, problem.Name)).Distinct()];
    }

    /// <summary>All that the state shows. Each service costs one look-up.</summary>
    public static IReadOnlyList<Fault> In(ClusterState state)
    {
        var faults = new List<Fault>();
        faults.AddRange(state.Nodes.Values.Where(node => node.Status?.State == NodeState.Down && node.IsTrusted()).Select(node =>
            new Fault(FaultKind.NodeDown, node.Description is { Hostname.Length: > 0 } known ? known.Hostname : node.Id)));
        foreach (var service in state.Services.Values)
        {
            var counts = state.Tasks.CountsOf(service.Id);
            var wanted = service.Spec.Replicated is { } replicated ? (long)replicated.Replicas : service.Spec.Global is null ? 0 : counts.WantedRunning;
            if (counts.Serving < wanted && !Leader.Schedules.Schedule.RunsToItsEnd(service.Spec))
                faults.Add(new Fault(FaultKind.ServiceShort, service.Spec.Annotations.Name));
            if (service.UpdateStatus?.State is UpdateState.Paused or UpdateState.RollbackStarted or UpdateState.RollbackPaused or UpdateState.RollbackCompleted)
                faults.Add(new Fault(FaultKind.UpdateStopped, service.Spec.Annotations.Name));
        }
        var voters = state.Managers.Values.Where(manager => manager.IsVoter).ToList();
        var lost = voters.Where(manager => manager.Unreachable).ToList();
        if (lost.Count > 0 && voters.Count - lost.Count <= (voters.Count / 2) + 1)
            faults.AddRange(lost.Select(manager => new Fault(FaultKind.QuorumAtRisk, manager.Addr)));
        return faults;
    }
}
