using System.Collections.Frozen;

namespace Skep.Routes;

/// <summary>All routes of a cluster.</summary>
public sealed class RouteTable
{
    public static readonly RouteTable Empty = new([]);

    /// <summary>The routes that a name can mean, with those for any name.</summary>
    private readonly FrozenDictionary<string, Route[]> _byHost;
    private readonly Route[] _others;

    public RouteTable(IEnumerable<RoutedService> services)
    {
        var (routes, faults) = RouteLabels.Of([.. services.OrderBy(service => service.Name, StringComparer.Ordinal)]);
        var all = routes.OrderByDescending(route => route.Priority).ToList();
        Routes = [.. all.Where(route => !route.IsClosed)];
        Faults = faults;
        SecureHosts = [.. all.Where(route => route is { IsHttps: true, IsGuessed: false }).SelectMany(route => route.Rule.Hosts).Select(host => host.ToLowerInvariant()).Distinct()];
        AsksDetails = all.Any(route => route.Rule.AsksDetails);
        _others = [.. all.Where(route => !route.Rule.IsForHosts)];
        _byHost = all.Where(route => route.Rule.IsForHosts).SelectMany(route => route.Rule.Hosts.Select(host => (Host: host, Route: route))).GroupBy(one => one.Host, one => one.Route, StringComparer.OrdinalIgnoreCase)
            .ToFrozenDictionary(host => host.Key, host => host.Concat(_others).OrderByDescending(route => route.Priority).ToArray(), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Those that count first come first. Closed routes are not listed: only <see cref="Find"/> returns them.</summary>
    public IReadOnlyList<Route> Routes { get; }

    /// <summary>What is not understood, in sentences that begin with the service.</summary>
    public IReadOnlyList<string> Faults { get; }

    /// <summary>The names that need a certificate.</summary>
    public IReadOnlyList<string> SecureHosts { get; }

    /// <summary>Whether a rule asks for more than host, path and method.</summary>
    public bool AsksDetails { get; }

    public Route? Find(in RequestHead head)
    {
        Route? secure = null;
        foreach (var route in _byHost.GetValueOrDefault(head.Host, _others))
        {
            if (!(head.IsHttps ? route.IsHttps : route.IsHttp || secure is null) || !route.Rule.Matches(head))
                continue;
            if (head.IsHttps || route.IsHttp)
                return route;
            secure = route;
        }
        return secure;
    }
}

/// <summary>A service with those of its labels that are about routes.</summary>
public sealed record RoutedService(string Name, Dictionary<string, string> Labels)
{
    /// <returns>Null if it has no such labels, or has the full name of a service in a namespace, which has its own edges.</returns>
    public static RoutedService? Of(string name, IReadOnlyDictionary<string, string>? labels)
    {
        var own = (labels ?? new Dictionary<string, string>()).Where(label => RouteLabels.Matter(label.Key)).ToDictionary(StringComparer.Ordinal);
        return own.Count > 0 && !name.Contains('@', StringComparison.Ordinal) ? new(name, own) : null;
    }
}
