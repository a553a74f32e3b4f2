using System.Text.RegularExpressions;
using Skep.Routes;

namespace Skep.Planning.Checks;

/// <summary>
/// Finds invalid route labels, and routes that another project has. Those that are already deployed are only notes.
/// </summary>
public static partial class RouteChecks
{
    private const string TraefikServices = "traefik.http.services.";

    public static IEnumerable<Finding> Of(DeployPlan plan, ClusterFacts cluster)
    {
        if (plan.Services.FirstOrDefault(step => step is { Name: EdgeNames.Edge, Action: ServiceAction.Update, RestartsTasks: true }) is { } edge)
            yield return new($"services.{edge.Wanted.Key}",
                "restarting the reverse proxy closes ports 80 and 443 for some seconds, one node at a time", IsRefusal: false);
        if (!plan.Services.Any(step => step.Spec.Labels?.Keys.Any(RouteLabels.Matter) == true))
            yield break;
        var isServed = plan.StartsEdges || cluster.Others.Any(service => EdgeNames.IsEdges(service.Spec.Name));
        if (plan.Release.HasAddresses && !isServed)
            yield return new("x-ports", "the reverse proxy is stopped, so no route is served until you run: skep edge up",
                IsRefusal: false);
        if (!plan.Release.HasAddresses && !isServed && TableOf([.. plan.FinalSpecs]).Routes.Count > 0)
        {
            const string Text = "the route labels need a reverse proxy. Unless you run your own, start Skep's: skep edge up";
            yield return new("services", Text, IsRefusal: false) { IsRoutine = true };
        }
        // Without edges, the labels are for another proxy.
        if (!isServed && !cluster.NetworkNames.Values.Contains(EdgeNames.Network))
            yield break;

        var others = cluster.Others.Select(service => service.Spec).ToList();
        var present = cluster.Services.Select(service => service.Spec).ToList();
        var before = TableOf(present, others);
        var deployed = ProblemsOf(before, present, others).Select(problem => problem.Text).ToHashSet();
        List<ServiceSpec> planned = [.. plan.FinalSpecs, .. present.Where(spec => plan.Release.Inactive.Contains(spec.Name))];
        var table = TableOf(planned, others);
        foreach (var (service, text) in isServed ? table.Notes : [])
        {
            if (plan.Services.FirstOrDefault(step => step.Name == service) is { IsChange: true } step)
                yield return new($"services.{step.Wanted.Key}", text, IsRefusal: false);
        }
        var problems = ProblemsOf(table, planned, others).ToList();
        foreach (var (service, text) in problems)
        {
            if (plan.Services.FirstOrDefault(step => step.Name == service) is { } step)
                yield return new($"services.{step.Wanted.Key}", text, IsRefusal: isServed && !deployed.Contains(text));
        }
        if (!isServed)
            yield break;
        var isRefused = problems.Exists(problem => !deployed.Contains(problem.Text));
        foreach (var finding in isRefused ? [] : RouteTakeovers.Of(plan, cluster, before, table))
            yield return finding;
        var foreign = others.Select(spec => spec.Name).ToHashSet();
        var shared = new SharedRouteChecks(table, before, foreign);
        foreach (var step in plan.Services)
        {
            foreach (var (text, isRefusal) in shared.Of(step.Name).Concat(MisspeltLabels(step.Spec)).Distinct())
            {
                if (isRefusal || (step.IsChange && !problems.Exists(problem => problem.Service == step.Name)))
                    yield return new($"services.{step.Wanted.Key}", text, isRefusal);
            }
        }
        foreach (var text in RouteClaims.SideEffects(before, table, foreign.Contains))
            yield return new("services", text, IsRefusal: false);
    }

    /// <summary>The faults that other projects' routes get when the project's middlewares and services are gone.</summary>
    public static IEnumerable<RouteFault> ClosedByRemoval(ClusterFacts cluster)
    {
        List<ServiceSpec> others = [.. cluster.Others.Select(service => service.Spec)];
        return TableOf([], others).Faults.Except(TableOf([.. cluster.Services.Select(service => service.Spec)], others).Faults);
    }

    /// <summary>Whether two services have a route in common.</summary>
    public static bool Overlap(ServiceSpec first, ServiceSpec second) =>
        TableOf([first]).Routes.SelectMany(KeysOf).Intersect(TableOf([second]).Routes.SelectMany(KeysOf)).Any();

    private static IEnumerable<(string Service, string Text)> ProblemsOf(RouteTable table, List<ServiceSpec> own, List<ServiceSpec> others)
    {
        var foreign = table.Routes.Where(route => route.Rule.Hosts.Count > 0 && !own.Exists(spec => spec.Name == route.Service))
            .SelectMany(KeysOf, (route, key) => (Key: key, route.Service))
            .ToLookup(use => use.Key, use => others.Find(spec => spec.Name == use.Service));
        foreach (var spec in own)
        {
            foreach (var fault in table.Faults.Where(fault => fault.Service == spec.Name))
                yield return (spec.Name, fault.Text);
            foreach (var key in table.Routes.Where(route => route.Service == spec.Name).SelectMany(KeysOf).Distinct())
            {
                if (foreign[key].FirstOrDefault(other => other is not null
                    && !TraefikNamesOf(other).Intersect(TraefikNamesOf(spec)).Any()) is not { } owner)
                    continue;
                var project = Specs.ServiceSpecs.Stack(owner) is { } stack ? $" of project {stack}" : "";
                yield return (spec.Name,
                    $"{key} is already routed to {owner.Name}{project}. Choose another hostname or path, or remove that route first");
            }
        }
    }

    /// <summary>A login that is not recognized leaves its route open.</summary>
    private static IEnumerable<(string Text, bool IsRefusal)> MisspeltLabels(ServiceSpec spec) =>
        from label in (spec.Labels ?? []).Keys
        let lower = label.ToLowerInvariant()
        where !RouteLabels.Matter(label) && lower.StartsWith("skep", StringComparison.Ordinal)
            && (RouteLabels.Matter(lower) || lower.EndsWith("login", StringComparison.Ordinal))
        select ($"the label {label} has no effect. Route settings begin with skep.edge., as in skep.edge.login", false);

    /// <param name="others">A deployer sees their credentials masked.</param>
    internal static RouteTable TableOf(List<ServiceSpec> own, List<ServiceSpec>? others = null)
    {
        static List<RoutedService> Routed(List<ServiceSpec> services) =>
            [.. services.Select(spec => RoutedService.Of(spec.Name, spec.Labels)).OfType<RoutedService>()];
        var routed = Routed(own);
        return new([.. routed, .. RouteSecrets.AssumeEqual(Routed(others ?? []), routed)]);
    }

    /// <summary>Each hostname with the rest of the rule, such as app.example.com PathPrefix(/api). A * stands for any.</summary>
    internal static IEnumerable<string> KeysOf(Route route)
    {
        var matchers = Matcher().Matches(route.Rule.Text)
            .Where(match => match.Groups["name"].Value != "Host")
            .Select(match => $"{match.Groups["name"].Value}({match.Groups["values"].Value.Trim('`', '"', ' ').TrimEnd('/')})")
            .Where(text => text != "PathPrefix()")
            .Order(StringComparer.Ordinal)
            .ToList();
        return route.Rule.Hosts.DefaultIfEmpty("*").Select(host => string.Join(' ', [host.ToLowerInvariant(), .. matchers]));
    }

    private static IEnumerable<string> TraefikNamesOf(ServiceSpec spec) => (spec.Labels ?? []).Keys
        .Where(label => label.StartsWith(TraefikServices, StringComparison.OrdinalIgnoreCase))
        .Select(label => label[TraefikServices.Length..].Split('.')[0]);

    [GeneratedRegex("""(?<name>!?\w+)\((?<values>(`[^`]*`|"[^"]*"|[^()`"])*)\)""", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Matcher();
}
