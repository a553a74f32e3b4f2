namespace Skep.Planning;

/// <summary>Creates services before those that are placed by them, because a manager knows only the services that exist.</summary>
internal static class AffinityOrder
{
    public static bool Concerns(ServiceStep step) =>
        step.Node?.Labels?.ContainsKey(AffinityRule.SiteLabel) == true || AffinityRule.Of(step.Spec.Labels).Count > 0;

    public static List<ServiceStep> Of(List<ServiceStep> steps, string project, ClusterFacts cluster)
    {
        var hasSites = steps.Exists(step => step.Node?.Labels?.ContainsKey(AffinityRule.SiteLabel) == true);
        var named = steps.SelectMany(step => AffinityRule.Of(step.Spec.Labels)).SelectMany(rule => rule.NamesIn(project)).ToHashSet();
        if (!cluster.HasSkepManagers || (!hasSites && named.Count == 0))
            return steps;
        var (first, later) = (new List<ServiceStep>(), new List<ServiceStep>());
        var pending = new HashSet<string>();
        foreach (var step in steps)
        {
            var attracts = named.Contains(step.Name) || (hasSites && step.Node is not null);
            var isEarly = step.Action == ServiceAction.Create && attracts && !step.Wanted.After.Keys.Any(pending.Contains);
            (isEarly ? first : later).Add(step);
            if (!isEarly && step.IsChange)
                pending.Add(step.Wanted.Key);
        }
        return [.. first, .. later];
    }
}
