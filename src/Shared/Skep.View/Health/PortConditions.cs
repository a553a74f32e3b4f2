using Skep.Routes;

namespace Skep.View.Health;

/// <summary>Whether published TCP ports accept connections, as far as the edges of a proxy can tell.</summary>
/// <param name="suffix">That of the proxy's namespace; empty for the reader's own.</param>
internal sealed class PortConditions(HealthFacts facts, ProxyConditions proxy, string suffix, RouteProbes probes)
{
    private const string Kind = "port";

    private readonly ILookup<string, ProbeFailure> _failures = probes.Ports.ToLookup(failure => failure.Service);

    /// <param name="explained">The IDs of the services that have a problem already.</param>
    public IEnumerable<Condition> All(IReadOnlySet<string> explained) =>
        from service in facts.Services
        where service is { Running: > 0, IsJob: false, Application.Length: > 0 } && HealthFacts.Split(service.Name).Suffix == suffix
        where service.Ports.Any(port => port.EndsWith("/tcp", StringComparison.Ordinal) && !port.Contains(":0->", StringComparison.Ordinal))
        select Of(service, explained.Contains(service.Id));

    private Condition Of(ServiceRow service, bool isExplained)
    {
        Condition With(IReadOnlyList<Trouble> causes, string? doubt) =>
            Condition.Of(Kind, service.Name, service.Application, causes, doubt, "No published TCP port has stopped accepting connections.", probes.At);
        if (_failures[HealthFacts.Split(service.Name).Name].FirstOrDefault() is not { Nodes: [var node] } failure
            || service.Publishing(failure.Port) is not { } published
            || facts.RunningTasks(service).Where(task => task.NodeId == node).MaxBy(task => task.Since) is not { } task)
            return With([], null);

        var isRefused = failure.Cause == ProbeFailure.Refused;
        var text = $"Port {failure.Port} of {service.Name} on {task.Node} {(isRefused ? "refuses connections" : "does not answer")}.";
        // A lost node or a broken link explains a timeout.
        if (!isRefused && proxy.Causes.Where(cause => cause.Id == node).ToList() is [_, ..] ofNode)
            return With(ofNode, null);
        if (isExplained || facts.Now - failure.Since < ProxyConditions.Grace || facts.Now - task.Since < ProxyConditions.Grace
            || (!isRefused && (proxy.Causes.Count > 0 || proxy.Doubt is not null || facts.NodesById.GetValueOrDefault(node)?.State != "ready")))
            return With([], text);
        var advice = new ServiceAdvice(facts, service, failure.Since);
        var remedy = isRefused ? advice.ForClosedPort(published.Split('>', '/')[1], "the published port leads to")
            : $"on {task.Node}, {LinkTroubles.Firewall}. If it hangs instead, {advice.Replace}";
        return With([new("critical", "service", service.Id, service.Name, text, remedy, Since: failure.Since) { Cause = Kind, LogOf = task.Id }], null);
    }
}
