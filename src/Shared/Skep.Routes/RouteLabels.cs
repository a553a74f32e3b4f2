namespace Skep.Routes;

/// <summary>Reads routes from the labels of services: our own few, Traefik's, and those of caddy-docker-proxy.</summary>
public static class RouteLabels
{
    /// <inheritdoc cref="OwnLabels.Ports"/>
    public const string Ports = OwnLabels.Ports;

    /// <summary>Whether a service wants any route.</summary>
    public static bool IsRouted(IReadOnlyDictionary<string, string>? labels) => labels is not null
        && (labels.ContainsKey(Ports) || labels.Any(label => CaddyBlock.IsSite(label.Key, label.Value)) || (!TraefikLabels.AreOff(labels) && labels.Keys.Any(label => label.StartsWith("traefik.http.routers.", StringComparison.OrdinalIgnoreCase))));

    /// <summary>The label that a service's Traefik routers lack to know their port; null if none is missing.</summary>
    public static string? MissingPortLabel(string service, IReadOnlyDictionary<string, string> labels) =>
        TraefikLabels.MissingPortLabel(new(service, new(labels)));

    /// <summary>Whether a label is about routes, be it those of another service.</summary>
    public static bool Matter(string label) => OwnLabels.Matter(label) || TraefikLabels.Matter(label) || CaddyBlock.Matter(label);

    /// <summary>All routes, and what of the labels is not understood. What is not understood becomes a closed route.</summary>
    internal static (IReadOnlyList<Route> Routes, IReadOnlyList<RouteFault> Faults, IReadOnlySet<RouteLink> Links) Of(
        IReadOnlyList<RoutedService> services, Action<string, string>? note = null)
    {
        note ??= (_, _) => { };
        var (routes, faults, names) = (new List<Route>(), new List<RouteFault>(), new ServiceNames(services));
        var traefik = new TraefikLabels(services, names, note);
        foreach (var service in services)
        {
            routes.AddRange(OwnLabels.Read(service, fault => faults.Add(new(service.Name, fault))));
            foreach (var text in OwnLabels.NotesOf(service))
                note(service.Name, text);
            routes.AddRange(traefik.Read(service, fault => faults.Add(new(service.Name, fault))));
        }
        // Among equal priorities, a copy without the login must not win. Caddy's routes have an order of their own.
        routes = [.. routes.OrderByDescending(route => route.Steps.Any(step => step.IsGuard))];
        routes.AddRange(CaddyLabels.Read(services, names, (service, fault) => faults.Add(new(service, fault)), note));
        return (ClosedRoutes.Confine(routes), faults, names.Links);
    }
}
