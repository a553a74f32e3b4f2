using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Has the edges connect to the published TCP ports of a bounded number of services in each round.</summary>
/// <param name="ask">Sends a path to an edge. The answer is null if it gives none.</param>
internal sealed class PortProber(TaskDirectory tasks, EdgeDirectory directory, Func<ProbedEdge, string, Task<string?>> ask, TimeProvider time)
{
    private const int MaxServicesPerRound = 16;
    private const int MaxPortsPerService = 4;

    /// <summary>A global service has as many tasks as there are nodes, so a large cluster lists them less often.</summary>
    private static readonly TimeSpan s_agePerNode = TimeSpan.FromMilliseconds(100);

    private readonly PortResults _results = new();

    public IReadOnlyList<PortTarget> Targets { get; set; } = [];

    public IEnumerable<ProbeFailure> Failures => _results.Failures;

    public static List<PortTarget> TargetsOf(IEnumerable<Types.Service> services) =>
    [
        .. from service in services
           where !service.Spec.Name.StartsWith("skep-", StringComparison.Ordinal)
           let ports = (service.Endpoint.Ports ?? []).Where(port => port is { Protocol: "tcp", PublishedPort: > 0 })
           where ports.Any()
           select new PortTarget(service.Spec.Name, [.. ports.Select(port => (int)port.PublishedPort).Distinct().Take(MaxPortsPerService)])
           {
               HostPorts = [.. ports.Where(port => port.PublishMode == "host").Select(port => (int)port.PublishedPort)],
           },
    ];

    /// <param name="edges">Those that answer.</param>
    public async Task ProbeAsync(IReadOnlyList<ProbedEdge> edges)
    {
        var due = _results.Due(Targets).Take(edges.Count > 0 ? MaxServicesPerRound : 0).ToList();
        foreach (var (target, (node, answers)) in due.Zip(await Task.WhenAll(due.Select(target => ProbeAsync(target, edges)))))
            _results.Note(target.Service, node, answers, time.GetUtcNow());
    }

    private async Task<(string Node, List<(int, string)> Answers)> ProbeAsync(PortTarget target, IReadOnlyList<ProbedEdge> edges)
    {
        var running = await tasks.OfAsync(target.Service, s_agePerNode * directory.NodeAddresses.Count);
        var nodes = running.Where(task => task.HasStarted).Select(task => task.Node).Distinct().Order(StringComparer.Ordinal).ToList();
        if (_results.NodeFor(target.Service, nodes) is not { } node || !directory.NodeAddresses.TryGetValue(node, out var address) || address == "0.0.0.0")
            return ("", []);
        var edge = edges.FirstOrDefault(other => other.Node != node) ?? edges[0];
        var ports = target.ProbedPorts(isSameNode: edge.Node == node);
        var causes = await Task.WhenAll(ports.Select(port => ask(edge, FormattableString.Invariant($"{address}/{port}"))));
        return (node, [.. ports.Zip(causes).Where(answer => answer.Second is not null).Select(answer => (answer.First, answer.Second!))]);
    }
}
