using Skep.Planning.Checks;
using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>Finds what must go before a service can start: whoever has its volume, device, port or share of a quota.</summary>
internal static class StepOrder
{
    /// <summary>An update may need the name of a new service, which that gets only once it is healthy.</summary>
    public static List<ServiceStep> NewFirst(List<ServiceStep> steps)
    {
        var (first, later) = (new List<ServiceStep>(), new HashSet<string>());
        foreach (var step in steps.Where(step => step.IsChange))
        {
            if (step.Action == ServiceAction.Create && step.Spec.HasHealthCheck() && !step.Wanted.After.Keys.Any(later.Contains))
                first.Add(step);
            else
                later.Add(step.Wanted.Key);
        }
        var moved = first.Select(step => step.Name).ToHashSet();
        return steps.Exists(step => step.Action == ServiceAction.Update) ? [.. first, .. steps.Where(step => !moved.Contains(step.Name))] : steps;
    }

    public static List<ServiceStep> Arrange(List<ServiceStep> steps, IReadOnlyList<Service> removed, ClusterFacts cluster)
    {
        var isTight = cluster.Admission?.NeedsRoom == true;
        if (isTight)
            steps = [.. steps.OrderBy(step => !cluster.Admission!.Shrinking.Contains(step.Name))];

        // A service that gives something up is replaced, not updated: if its update failed, the managers would roll it
        // back and so take the volume again.
        var leaving = removed.Select(service => (Present: service, Next: (ServiceSpec?)null))
            .Concat(steps.Where(step => step is { IsChange: true, Present: not null })
                .Select(step => (Present: step.Present!, Next: (ServiceSpec?)step.Spec)))
            .ToList();
        List<Service> BlockersOf(ServiceStep step) =>
        [
            .. leaving.Where(other => other.Present != step.Present)
                .Where(other => (isTight && other.Next is null) || Blocks(other.Present, other.Next, step, cluster))
                .Select(other => other.Present),
        ];
        var blockers = steps.Where(step => step.IsChange).ToDictionary(step => step.Name, BlockersOf);
        var replaced = blockers.Values.SelectMany(services => services).ToHashSet();

        var gone = new HashSet<Service>();
        var arranged = new List<ServiceStep>();
        foreach (var step in steps)
        {
            if (!step.IsChange)
            {
                arranged.Add(step);
                continue;
            }
            var isReplaced = step.Present is not null
                && (step.Action == ServiceAction.Replace || replaced.Contains(step.Present));
            List<Service> first = isReplaced ? [.. blockers[step.Name], step.Present!] : blockers[step.Name];
            arranged.Add(step with
            {
                Action = isReplaced ? ServiceAction.Replace : step.Action,
                RestartsTasks = step.RestartsTasks || isReplaced,
                RemovesFirst = [.. first.Where(gone.Add)],
                TakesOverRoutes = step is { Action: ServiceAction.Create, Wanted.IsJob: false }
                    && removed.Any(old => !replaced.Contains(old) && RouteChecks.Overlap(old.Spec, step.Spec)),
            });
        }
        return arranged;
    }

    /// <param name="next">What the present service becomes; null if it is removed.</param>
    private static bool Blocks(Service service, ServiceSpec? next, ServiceStep step, ClusterFacts cluster)
    {
        var present = service.Spec;
        // An unfinished update leaves tasks of an older spec.
        var running = cluster.Tasks[service.ID].Where(task => task.IsRunning()).SelectMany(task => task.Spec.HeldSources());
        var releasedSources = present.TaskTemplate.HeldSources().Union(running)
            .Except(next?.TaskTemplate.HeldSources() ?? []);
        // The two have shared what the step's service has already.
        var newSources = step.Spec.TaskTemplate.HeldSources().Except(step.Present?.Spec.TaskTemplate.HeldSources() ?? []);
        var releasedPorts = present.PublishedPorts()
            .Where(port => next?.PublishedPorts().Any(kept => ServiceSpecs.IsSamePort(kept, port)) != true);
        return releasedSources.Intersect(newSources).Any()
            || releasedPorts.Any(port => step.Spec.PublishedPorts().Any(wanted => ServiceSpecs.IsSamePort(wanted, port)));
    }
}
