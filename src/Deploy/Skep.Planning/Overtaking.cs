namespace Skep.Planning;

/// <summary>Finds the steps that may start while an earlier one waits for its dependencies.</summary>
public static class Overtaking
{
    /// <param name="pending">The changes that are not applied yet, in the plan's order. The first one waits.</param>
    /// <returns>Those whose dependencies are all applied. They may still have to become ready.</returns>
    public static IReadOnlyList<ServiceStep> Candidates(DeployPlan plan, IReadOnlyList<ServiceStep> pending, ClusterFacts cluster)
    {
        // The order then hands over a volume, a port or a quota, or decides the placement.
        if (cluster.Admission?.NeedsRoom == true || pending.Any(step => step.RemovesFirst.Count > 0)
            || plan.Services.Any(AffinityOrder.Concerns))
            return [];
        var blocked = pending.Select(step => step.Wanted.Key).ToHashSet();
        bool IsBlocked(ServiceStep step) => step.Wanted.After.Keys.Any(blocked.Contains);
        foreach (var step in plan.Services.Where(IsBlocked))
            blocked.Add(step.Wanted.Key);
        // See StepOrder.NewFirst.
        var hasNew = plan.Services.Any(step => step.Action is ServiceAction.Create or ServiceAction.Replace);
        return [.. pending.Skip(1).Where(step => !IsBlocked(step) && (step.Action == ServiceAction.Create || !hasNew))];
    }
}
