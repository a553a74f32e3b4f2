using Skep.View;

namespace Skep.Hosts.Doctor;

/// <summary>Checks whether services run, and whether they run near their data.</summary>
internal static class ServiceChecks
{
    /// <summary>A task that was replaced this often within <see cref="Lately"/> counts as failing again and again.</summary>
    private const int ManyFailures = 3;

    private const string SiteLabel = Docker.AffinityRule.SiteLabel;
    private static readonly TimeSpan Lately = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static IEnumerable<Finding> Flapping(Examination seen) => OfServices(seen, task => task.HasFailed && seen.Now - task.Since < Lately)
        .Where(service => service.Tasks.GroupBy(task => task.Place).Any(place => place.Count() >= ManyFailures && !HasRecovered(seen, [.. place])))
        .Select(service => new Finding(Severity.Trouble, service.Name, $"its tasks fail repeatedly{Reason(service.Tasks)}", $"docker service logs {service.Name}, and docker service ps --no-trunc {service.Name}"));

    /// <summary>Where no node takes tasks, that is said, and not that each service wants one.</summary>
    public static IEnumerable<Finding> Homeless(Examination seen) => seen.Cluster?.HasRoom != true ? [] : OfServices(seen, task => task.State == "pending" && seen.Now - task.Since > Patience)
        .Where(service => !seen.Cluster.Services.Any(other => other.Name == service.Name && DataChecks.HasLostNode(seen, other)))
        .Select(service => new Finding(Severity.Trouble, service.Name,
            $"{(service.Tasks.Count == 1 ? "1 task has" : $"{service.Tasks.Count} tasks have")} no suitable "
            + $"node{Reason(service.Tasks)}",
            Reason(service.Tasks).Contains("affinity", StringComparison.Ordinal)
                ? $"skep why {service.Name} names the rule"
                : $"add nodes, or relax its constraints and reservations: docker service inspect --pretty {service.Name}"));

    public static IEnumerable<Finding> Constraints(Examination seen) => (seen.Cluster?.Services ?? []).SelectMany(service => service.Impossible.Select(constraint =>
        new Finding(Severity.Trouble, service.Name, $"no node can satisfy its constraint {constraint}: the key is unknown", $"docker service update --constraint-rm '{constraint}' --constraint-add '{PlacementKeys.Meant(constraint)}' {service.Name}")));

    /// <summary>A task gets its addresses and ports before it gets a node.</summary>
    public static IEnumerable<Finding> Unprepared(Examination seen) => OfServices(seen, task => task.State == "new" && seen.Now - task.Since > Patience)
        .Select(service => new Finding(Severity.Trouble, service.Name, $"{(service.Tasks.Count == 1 ? "1 task has" : $"{service.Tasks.Count} tasks have")} no address, port or volume{Reason(service.Tasks)}",
            $"skep why {service.Name}. A common cause is a network whose subnet is full or overlaps another"));

    /// <summary>Finds services whose data is in another site.</summary>
    public static IEnumerable<Finding> Sites(Examination seen)
    {
        if (seen.Cluster is not { } cluster)
            yield break;
        var sites = cluster.Nodes.Where(node => node.IsReady && node.Labels.ContainsKey(SiteLabel))
            .ToDictionary(node => node.Id, node => node.Labels[SiteLabel]);
        if (sites.Values.Distinct().Count() < 2)
            yield break;
        var placed = cluster.Tasks.Where(task => task.IsAlive && sites.ContainsKey(task.NodeId)).ToLookup(task => task.ServiceId, task => sites[task.NodeId]);
        foreach (var data in cluster.Services.Where(service => service.HasData && placed[service.Id].Any()))
        {
            var home = placed[data.Id].ToHashSet();
            var users = cluster.Services.Where(service => !service.HasData && !(cluster.IsSkep && service.HasAffinity));
            foreach (var user in users.Where(service => service.Networks.Intersect(data.Networks).Any()))
            {
                var away = placed[user.Id].Where(site => !home.Contains(site)).ToList();
                if (away.Count > 0)
                    yield return new Finding(Severity.Advice, user.Name,
                        $"{away.Count} of its {placed[user.Id].Count()} tasks run in {Checks.Some(away)}, but the data "
                        + $"of {data.Name} is in {Checks.Some(home)}. Their requests cross sites", cluster.IsSkep
                            ? $"skep cluster rebalance {user.Name}. If that moves nothing: skep why {user.Name}"
                            : $"docker service update --constraint-add node.labels.{SiteLabel}=={home.Order(StringComparer.Ordinal).First()} {user.Name}");
            }
        }
    }

    /// <summary>Whether the task after these failures has run much longer than they did.</summary>
    private static bool HasRecovered(Examination seen, List<TaskFacts> failures)
    {
        var (first, last) = (failures.Min(task => task.Since), failures.Max(task => task.Since));
        var enough = Patience + (2 * (last - first) / (failures.Count - 1));
        return seen.Cluster!.Tasks.Any(task => (task.ServiceId, task.Place) == (failures[0].ServiceId, failures[0].Place)
            && task.State == "running" && task.Since > last && seen.Now - task.Since > enough);
    }

    private static IEnumerable<(string Name, List<TaskFacts> Tasks)> OfServices(Examination seen, Func<TaskFacts, bool> isMeant)
    {
        var names = seen.Cluster?.Services.ToDictionary(service => service.Id, service => service.Name) ?? [];
        return (seen.Cluster?.Tasks ?? []).Where(isMeant).Where(task => names.ContainsKey(task.ServiceId)).GroupBy(task => task.ServiceId).Select(service => (names[service.Key], service.ToList()));
    }

    private static string Reason(IEnumerable<TaskFacts> tasks) => tasks.MaxBy(task => task.Since)?.Error is { Length: > 0 } error ? $": {error}" : "";
}
