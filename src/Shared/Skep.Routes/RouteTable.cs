using System.Collections.Frozen;

namespace Skep.Routes;

/// <summary>All routes of a cluster.</summary>
public sealed class RouteTable
{
    public static readonly RouteTable Empty = new([]);

    private static readonly RequestRule s_anyRequest = new("", RulePart.Of((in RequestHead _) => true));

    private static readonly Route s_ambiguous = new("", 0, RequestRule.Of("", ""))
    {
        IsHttp = true,
        IsHttps = true,
        Steps = [new FixedResponse(400, "This URL is ambiguous: it matches two protected routes.\n")],
    };

    /// <summary>The routes that a name can mean, with those for any name.</summary>
    private readonly FrozenDictionary<string, Route[]> _byHost;
    private readonly Route[] _others;

    public RouteTable(IEnumerable<RoutedService> services)
    {
        var notes = new List<(string, string)>();
        var sorted = services.OrderBy(service => service.Name, StringComparer.Ordinal).ToList();
        (var routes, var faults, Links) = RouteLabels.Of(sorted, (service, note) => notes.Add((service, note)));
        Notes = [.. notes.Distinct()];
        var all = routes.OrderByDescending(route => route.Priority).ToList();
        Routes = [.. all.Where(route => !route.IsClosed)];
        Faults = faults;
        SecureHosts = [.. all.Where(route => route is { IsHttps: true, IsGuessed: false }).SelectMany(route => route.Rule.Hosts).Select(host => host.ToLowerInvariant()).Distinct()];
        AsksDetails = all.Any(route => route.Rule.AsksDetails);
        var stopped = sorted.Where(service => service.IsStopped).Select(service => service.Name).ToHashSet();
        all = all.ConvertAll(route => StandbyOf(route, all, stopped) ?? route);
        _others = [.. all.Where(route => !route.Rule.IsForHosts)];
        _byHost = all.Where(route => route.Rule.IsForHosts).SelectMany(route => route.Rule.Hosts.Select(host => (Host: host, Route: route))).GroupBy(one => one.Host, one => one.Route, StringComparer.OrdinalIgnoreCase)
            .ToFrozenDictionary(host => host.Key, host => host.Concat(_others).OrderByDescending(route => route.Priority).ToArray(), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Those that count first come first. Closed routes are not listed: only <see cref="Find"/> returns them.</summary>
    public IReadOnlyList<Route> Routes { get; }

    /// <summary>The labels that are not understood.</summary>
    public IReadOnlyList<RouteFault> Faults { get; }

    /// <summary>Labels that are accepted, but do less than in Traefik or Caddy, or something else.</summary>
    public IReadOnlyList<(string Service, string Text)> Notes { get; }

    internal IReadOnlySet<RouteLink> Links { get; }

    /// <summary>The names that need a certificate.</summary>
    public IReadOnlyList<string> SecureHosts { get; }

    /// <summary>Whether a rule asks for more than host, path and method.</summary>
    public bool AsksDetails { get; }

    /// <summary>The routes that get no request because another service has the same one, each with that service.</summary>
    public Dictionary<Route, string> FindShadowed() => new(
        from route in Routes
        where route.Port > 0
        group route by (route.Rule.Text.ToLowerInvariant(), route.Priority, route.IsHttp, route.IsHttps) into same
        let first = same.First()
        from route in same
        where route.Service != first.Service && first.Pool?.Contains(route.Service) != true
        select KeyValuePair.Create(route, first.Service),
        ReferenceEqualityComparer.Instance);

    /// <summary>The route that gets a request which all of these match.</summary>
    /// <param name="routes">Among equals the first wins. A table has them in the order of their services' names.</param>
    /// <param name="stopped">The services that are scaled to 0.</param>
    public static Route? Choose(IEnumerable<Route> routes, bool isHttps, IReadOnlySet<string> stopped)
    {
        var all = routes.OrderByDescending(route => (route.Priority, route.IsGuarded)).ToList();
        Route[] matching =
        [
            .. all.Select(route => StandbyOf(route, all, stopped) ?? route)
                .Select(route => route with { Priority = route.Priority, Rule = s_anyRequest }),
        ];
        return Match(matching, new("", "/", "GET") { IsHttps = isHttps });
    }

    /// <summary>The target is forwarded as it was sent, so a guard counts if any reading of it leads there.</summary>
    public Route? Find(in RequestHead head)
    {
        if (!head.IsAmbiguous)
            return Match(head);
        var routes = head.Readings().Select(reading => Match(reading)).OfType<Route>().Distinct().ToList();
        return routes.FindAll(route => route.IsGuarded) switch
        {
            [] => routes.FirstOrDefault(),
            [var guarded] => guarded,
            _ => s_ambiguous,
        };
    }

    /// <summary>
    /// Traefik's static configuration decided whether a router with implied protocols served HTTPS. So it yields to an
    /// HTTPS route if it would take that one's guard away, only redirects, or has the same priority.
    /// </summary>
    private static bool Precedes(Route implied, Route other) =>
        implied.IsGuarded != other.IsGuarded ? implied.IsGuarded : implied.Port > 0 && implied.Priority > other.Priority;

    /// <summary>
    /// While a service is scaled to 0, another one with the same rule answers, such as a maintenance page. A login or an
    /// allow list is never bypassed, and a broader route does not count.
    /// </summary>
    private static Route? StandbyOf(Route route, List<Route> all, IReadOnlySet<string> stopped) =>
        stopped.Contains(route.Service) && route is { Port: > 0, IsGuarded: false } && route.Pool?.All(stopped.Contains) != false
        && all.Find(other => !stopped.Contains(other.Service) && other.Port > 0
            && (other.Rule.Text, other.IsHttp, other.IsHttps) == (route.Rule.Text, route.IsHttp, route.IsHttps)) is { } standby
            ? standby with { Priority = route.Priority }
            : null;

    private Route? Match(in RequestHead head) => Match(_byHost.GetValueOrDefault(head.Host, _others), head);

    private static Route? Match(Route[] routes, in RequestHead head) =>
        head.IsHttps ? MatchHttps(routes, head) : MatchHttp(routes, head);

    private static Route? MatchHttps(Route[] routes, in RequestHead head)
    {
        Route? implied = null;
        foreach (var route in routes)
        {
            if (!route.IsHttps || (implied is not null && route.HasImpliedProtocols) || !route.Rule.Matches(head))
                continue;
            if (!route.HasImpliedProtocols)
                return implied is not null && Precedes(implied, route) ? implied : route;
            implied = route;
        }
        return implied;
    }

    /// <returns>A route for HTTPS only means a redirect.</returns>
    private static Route? MatchHttp(Route[] routes, in RequestHead head)
    {
        Route? secure = null;
        foreach (var route in routes)
        {
            if ((!route.IsHttp && secure is not null) || !route.Rule.Matches(head))
                continue;
            // Traefik may have redirected all HTTP, so that no request could pass the guard.
            if (route.IsHttp)
                return route is { HasImpliedProtocols: true, IsGuarded: false } && secure is { IsGuarded: true } ? secure : route;
            secure = route;
        }
        return secure;
    }
}

/// <summary>Why some labels of a service are not understood.</summary>
public sealed record RouteFault(string Service, string Text)
{
    public override string ToString() => $"{Service}: {Text}";
}

/// <summary>A service with those of its labels that are about routes.</summary>
public sealed record RoutedService(string Name, Dictionary<string, string> Labels)
{
    /// <summary>Whether it was scaled to 0, and no task has started since.</summary>
    public bool IsStopped { get; init; }

    /// <returns>Null if it has no such labels, or has the full name of a service in a namespace, which has its own edges.</returns>
    public static RoutedService? Of(string name, IReadOnlyDictionary<string, string>? labels, bool isStopped = false)
    {
        var own = (labels ?? new Dictionary<string, string>()).Where(label => RouteLabels.Matter(label.Key)).ToDictionary(StringComparer.Ordinal);
        return own.Count > 0 && !name.Contains('@', StringComparison.Ordinal) ? new(name, own) { IsStopped = isStopped } : null;
    }
}
