using Skep.Planning.Specs;
using Skep.Routes;

namespace Skep.Planning.Checks;

/// <summary>
/// Says which service will get the requests of a route that moves, or that several services have. Refuses a new duplicate
/// that would take them only by its name.
/// </summary>
internal static class RouteTakeovers
{
    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster, RouteTable before, RouteTable after)
    {
        var present = cluster.Services.Select(service => service.Spec).ToList();
        var planned = plan.FinalSpecs.UnionBy(present, spec => spec.Name).ToList();
        var (old, now) = (new Side(before, present), new Side(after, planned));
        var own = planned.Select(spec => spec.Name).ToHashSet();
        string Title(string service) =>
            cluster.Others.FirstOrDefault(other => other.Spec.Name == service)?.Spec.Stack() is { } project
                ? $"{service} (project {project})"
                : service;
        string Titles(IEnumerable<string> services) => string.Join(" and ", services.Select(Title));

        var findings = new List<Finding>();
        foreach (var address in now.Routes.Select(routes => routes.Key))
        {
            var (was, will) = (old.ContestFor(address), now.ContestFor(address));
            var (former, winners) = (was.Winners.Except(will.Winners).ToList(), will.Winners);
            var (losers, newcomers) = (will.Services.Except(winners).ToList(), will.Services.Except(was.Services).ToList());
            var isNews = former.Count > 0 || (newcomers.Count > 0 && will.Services.Count > 1);
            if (!isNews || winners.Count == 0 || !own.Overlaps(will.Services.Concat(former)))
                continue;
            var step = newcomers.Concat(will.Services)
                .Select(name => plan.Services.FirstOrDefault(step => step.Name == name)).FirstOrDefault(step => step is not null);
            var place = step is null ? "services" : $"services.{step.Wanted.Key}";
            // A rollback restores what has run before.
            if (plan.Restores is null && DisplacedByName(was, will) is { } victim)
            {
                findings.Add(new(place, $"{Titles(winners)} would take all requests for {address.Key} from {Title(victim)}, only "
                    + $"because its name sorts first. Choose another hostname or path, or remove that route from {victim}", true));
                continue;
            }
            findings.Add(new(place, $"{Titles(winners)} will {(winners.Count > 1 ? "share" : "get")} the requests for {address.Key}"
                + (former.Count > 0 && winners.Except(was.Winners).Any() ? $" instead of {Titles(former)}" : "")
                + losers switch
                {
                    [] => "",
                    [_] => $". {Titles(losers)} has the same route, and gets none",
                    _ => $". {Titles(losers)} have the same route, and get none",
                }, IsRefusal: false));
        }
        return findings.Distinct();
    }

    /// <returns>The service that would keep its requests if its name came first; null if there is none.</returns>
    private static string? DisplacedByName(Contest was, Contest will)
    {
        // A standby has the requests only while the route's first service is scaled to 0.
        var holders = was.Winners.Intersect((was with { Stopped = [] }).Winners).Except(will.Stopped).Except(will.Winners);
        return holders.FirstOrDefault(holder =>
            (will with { Routes = [.. will.Routes.OrderBy(route => route.Service != holder)] }).Winners.Contains(holder));
    }

    /// <param name="Key">See <see cref="RouteChecks.KeysOf"/>.</param>
    private readonly record struct Address(string Key, bool IsHttps);

    /// <summary>The routes for one address.</summary>
    /// <param name="Stopped">The services that are scaled to 0.</param>
    private sealed record Contest(List<Route> Routes, bool IsHttps, HashSet<string> Stopped)
    {
        /// <summary>Many services have the same redirect, and lose nothing to each other.</summary>
        public List<string> Services =>
            [.. Routes.Where(route => route.Port > 0).Select(route => route.Service).Union(Winners)];

        public List<string> Winners =>
            RouteTable.Choose(Routes, IsHttps, Stopped) is { } route ? [.. route.Pool ?? [route.Service]] : [];
    }

    /// <summary>The routes before or after the deployment.</summary>
    /// <param name="own">The project's services. A deployer does not see the replicas of others, so those count as running.</param>
    private sealed class Side(RouteTable table, List<ServiceSpec> own)
    {
        private readonly HashSet<string> _stopped = [.. own.Where(spec => spec.Replicas() == 0).Select(spec => spec.Name)];

        public ILookup<Address, Route> Routes { get; } = (
            from route in table.Routes
            from key in RouteChecks.KeysOf(route)
            from isHttps in (bool[])[true, false]
            where isHttps ? route.IsHttps : route.IsHttp
            select (Address: new Address(key, isHttps), Route: route)).ToLookup(use => use.Address, use => use.Route);

        public Contest ContestFor(Address address) => new([.. Routes[address]], address.IsHttps, _stopped);
    }
}
