using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>A service with published TCP ports.</summary>
internal sealed record PortTarget(string Service, IReadOnlyList<int> Ports)
{
    /// <summary>Those that are published in host mode.</summary>
    public IReadOnlyList<int> HostPorts { get; init; } = [];

    /// <summary>For a container on the same node, docker-proxy or the host's firewall answers in place of a host port.</summary>
    public IReadOnlyList<int> ProbedPorts(bool isSameNode) => isSameNode ? [.. Ports.Except(HostPorts)] : Ports;
}

/// <summary>Chooses the published ports that are probed next, and remembers those that fail.</summary>
internal sealed class PortResults
{
    private readonly Dictionary<string, Result> _results = [];

    public IEnumerable<ProbeFailure> Failures => _results.Values.SelectMany(result => result.Failures);

    /// <summary>The new and the failing ones first. All other services are forgotten.</summary>
    public List<PortTarget> Due(IReadOnlyList<PortTarget> targets)
    {
        foreach (var gone in _results.Keys.Except(targets.Select(target => target.Service)).ToList())
            _results.Remove(gone);
        return [.. targets.OrderBy(target => _results.GetValueOrDefault(target.Service)?.Due)];
    }

    /// <summary>The node on which it failed the last time, or else the next one; null if it runs on none.</summary>
    public string? NodeFor(string service, IReadOnlyList<string> nodes) => _results.GetValueOrDefault(service) switch
    {
        _ when nodes.Count == 0 => null,
        { Failures: [{ Nodes: [var failing] }, ..] } when nodes.Contains(failing) => failing,
        var last => nodes[(last?.Turns ?? 0) % nodes.Count],
    };

    /// <param name="answers">By port. An empty cause is a success. There is none if the service has no task to probe.</param>
    public void Note(string service, string node, IReadOnlyList<(int Port, string Cause)> answers, DateTimeOffset now)
    {
        var last = _results.GetValueOrDefault(service) ?? new(now, 0, [], []);
        last.WasOpen.UnionWith(answers.Where(answer => answer.Cause.Length == 0).Select(answer => (node, answer.Port)));
        // A firewall may drop connections between nodes, and a service need not listen on each port that it publishes.
        var isDead = answers.All(answer => answer.Cause == ProbeFailure.Refused);
        List<ProbeFailure> failures =
        [
            .. from answer in answers
               where answer.Cause.Length > 0 && (isDead || last.WasOpen.Contains((node, answer.Port)))
               let since = last.Failures.Find(former => former.Port == answer.Port && former.Nodes[0] == node)?.Since ?? now
               select new ProbeFailure(service, answer.Port, answer.Cause, since) { Nodes = [node] },
        ];
        _results[service] = new(failures.Count > 0 ? now.AddMinutes(-1) : now, last.Turns + 1, failures, last.WasOpen);
    }

    private sealed record Result(DateTimeOffset Due, int Turns, List<ProbeFailure> Failures, HashSet<(string Node, int Port)> WasOpen);
}
