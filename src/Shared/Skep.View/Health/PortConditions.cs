using Skep.Docker;
using Skep.Routes;

namespace Skep.View.Health;

/// <summary>Whether published TCP ports accept connections, as far as the edges of a proxy can tell.</summary>
internal sealed class PortConditions(HealthFacts facts, ProxyConditions proxy, RouteProbes probes)
{
    private const string Kind = "port";

    private readonly ILookup<string, ProbeFailure> _failures = probes.Ports.ToLookup(failure => failure.Service);

    public static IEnumerable<Condition> Judge(HealthFacts facts)
    {
        var explained = facts.Explained();
        var judges = facts.Proxies.Where(proxy => proxy.IsFresh)
            .ToDictionary(proxy => proxy.Suffix, proxy => new PortConditions(facts, proxy, proxy.Addresses!.Probes!));
        return
            from service in facts.Services
            where service is { Running: > 0, IsJob: false, Application.Length: > 0 }
            where service.Ports.Any(port => port is { IsTcp: true, Published: > 0 })
            let judge = judges.GetValueOrDefault(HealthFacts.Split(service.Name).Suffix)
            where judge is not null
            select judge.Of(service, explained.Contains(service.Id));
    }

    private Condition Of(ServiceRow service, bool isExplained)
    {
        Condition With(IReadOnlyList<Problem> causes, string? doubt) =>
            Condition.Of(Kind, service.Name, service.Application, causes, doubt, "No published TCP port has stopped accepting connections.", probes.At);
        if (_failures[HealthFacts.Split(service.Name).Name].FirstOrDefault() is not { Nodes: [var node] } failure
            || service.Publishing(failure.Port) is not { } published
            || facts.RunningTasks(service).Where(task => task.NodeId == node).MaxBy(task => task.Since) is not { } task)
            return With([], null);

        var isRefused = failure.Cause == ProbeFailure.Refused;
        var text = $"Port {failure.Port} of {service.Name} on {task.Node} {(isRefused ? "refuses connections" : "does not answer")}.";
        // A lost node or a broken link explains a timeout.
        if (!isRefused && proxy.NodeFaults.Where(cause => cause.Nodes.Contains(node)).ToList() is [_, ..] ofNode)
            return With(ofNode, null);
        // The edge that probed it may be the one with the broken link.
        var isProbeInDoubt = proxy.Causes.Count > 0 || proxy.IsSettling
            || proxy.NodeFaults.Any(cause => cause.Subject.Kind == SubjectKind.Link);
        if (isExplained || facts.Now - failure.Since < ProxyConditions.Grace || facts.Now - task.Since < ProxyConditions.Grace
            || (!isRefused && (isProbeInDoubt || facts.NodesById.GetValueOrDefault(node)?.State != NodeState.Ready)))
            return With([], text);
        var advice = new ServiceAdvice(facts, service, failure.Since);
        var remedy = isRefused ? advice.ForClosedPort(published.Target, "the published port maps to")
            : Remedy.Of($"on {task.Node}, {LinkProblems.Firewall}").Then($"If it hangs instead, {advice.Replace}");
        var problem = new Problem(Cause.PortClosed, Severity.Critical, Subject.Of(service),
            isRefused ? text + advice.Update() : text, remedy, failure.Since);
        var place = Place.On(isRefused ? PathStep.Task : PathStep.PublicPort, service.Name, [task.Node]);
        return With([problem with { LogOf = task.Id, Nodes = [node], Place = place }], null);
    }
}
