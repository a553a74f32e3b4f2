namespace Skep.Routes;

/// <summary>Finds out whether a change of one project's labels takes requests from other projects, or changes their routes.</summary>
/// <param name="others">The services of all other projects.</param>
public sealed class RouteClaims(IReadOnlyList<RoutedService> others)
{
    /// <param name="present">The project's services before the change.</param>
    /// <param name="wanted">Its services after the change.</param>
    /// <returns>Null if the others are not affected, or only on hostnames that the project shares with them already.</returns>
    public string? Conflict(IReadOnlyList<RoutedService> present, IReadOnlyList<RoutedService> wanted)
    {
        var (held, rules) = (RulesOf(present), RulesOf(wanted));
        if (rules.Find(rule => !rule.IsForHosts && !held.Exists(other => other.Text == rule.Text)) is { } open)
            return $"the route {open.Text} can match the hostnames of other projects";
        var added = HostsOf(rules).Except(HostsOf(held), StringComparer.OrdinalIgnoreCase);
        if (added.Intersect(HostsOf(RulesOf(others)), StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } shared)
            return $"another project has a route on {shared}";

        // Middlewares, snippets and Traefik services are found by name in all projects.
        var changed = FaultsBeside(present);
        changed.SymmetricExceptWith(FaultsBeside(wanted));
        return changed.Order(StringComparer.Ordinal).FirstOrDefault() is { } fault
            ? $"these labels would close or open a route of {fault[..fault.IndexOf(':', StringComparison.Ordinal)]}"
            : null;
    }

    /// <summary>Closed routes count, because they take requests too.</summary>
    private static List<RequestRule> RulesOf(IReadOnlyList<RoutedService> services) =>
        [.. RouteLabels.Of(services).Routes.Select(route => route.Rule)];

    private static IEnumerable<string> HostsOf(List<RequestRule> rules) => rules.SelectMany(rule => rule.Hosts);

    private HashSet<string> FaultsBeside(IReadOnlyList<RoutedService> own) =>
    [
        .. new RouteTable([.. others, .. own]).Faults
            .Where(fault => !own.Any(service => fault.StartsWith($"{service.Name}: ", StringComparison.Ordinal))),
    ];
}
