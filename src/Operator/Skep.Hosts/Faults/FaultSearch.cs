using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>The probes that skep status, skep why and skep doctor add to the managers' health report.</summary>
public sealed class FaultSearch(
    ClusterSpec spec, Overview verdict, IReadOnlyList<NodeFacts> nodes, IReadOnlyList<Types.Service> services)
{
    private const int MaxMeasured = 5;

    private static readonly TimeSpan s_maxAge = TimeSpan.FromHours(1);

    private IReadOnlyList<OutsideProbe> _probes = [];

    /// <summary>The last state from before the problems; null if none is known.</summary>
    public HealthyState? Healthy { get; } = HealthyState.Read(spec.ClusterId ?? "", verdict.Problems.Count == 0
        ? null
        : verdict.Problems.Where(problem => problem.Place is not null).Min(problem => problem.Since) ?? verdict.Time);

    /// <summary>Whether the cluster is healthy, and its stored state is old or from before a deployment.</summary>
    public bool ShouldRemember => verdict.Health == Condition.Good && (Healthy is not { } known || verdict.Time - known.At > s_maxAge
        || verdict.Applications?.Rows.Any(application => application.Release?.Time > known.At) == true);

    /// <returns>The ports and hostnames that do not reach the proxy, and should.</returns>
    public async Task<IReadOnlyList<Problem>> TryFromOutsideAsync(DockerApi api, CancellationToken cancellation)
    {
        _probes = await PublicPorts.TryAsync(await PublicPorts.ChooseAsync(api, spec, verdict, nodes, services, cancellation),
            key => ShouldRemember || Healthy?.HasReached(key) == true, cancellation);
        return PublicPorts.Judge(_probes, Healthy, verdict);
    }

    /// <summary>Stores the settings of a healthy cluster, for the next problem.</summary>
    public async Task RememberAsync(HostInspection inspection, CancellationToken cancellation)
    {
        var hosts = spec.Managers.Union(spec.Hosts).Take(HostInspection.MaxHosts)
            .Select(host => HostReport.Of(spec, host, new(), nodes)).ToList();
        hosts = With(hosts, await inspection.CollectAsync(hosts, _ => ["all"], cancellation));
        var calls = new Calls(hosts, services, healthy: null);
        string[] LookupsOf(HostReport host) =>
            [.. calls.ToTry(host).Where(call => call is { IsLookup: true, To: null }).Select(call => call.Argument)];
        hosts = With(hosts,
            await inspection.CollectAsync(hosts.Where(host => LookupsOf(host).Length > 0), host =>
                ["all", .. LookupsOf(host)], cancellation));
        var reached = _probes.Where(probe => probe.Works).Select(probe => probe.Key);
        HealthyState.Of(verdict.Time, hosts, reached, new Calls(hosts, services, healthy: null).Resolved())
            .Write(spec.ClusterId ?? "");
    }

    /// <summary>Reads settings and counters, probes from the containers of the problems, and reads them again.</summary>
    /// <returns>The hosts as they are, if the faults of their programs and disks explain all problems.</returns>
    public async Task<IReadOnlyList<HostReport>> MeasureAsync(
        HostInspection inspection, IReadOnlyList<HostReport> hosts, IReadOnlyList<Problem> closed, CancellationToken cancellation)
    {
        var known = Diagnosis.Of(verdict, hosts, services, closed);
        var open = known.Others.Concat(known.ClosedPorts).Where(IsWorthMeasuring).Take(MaxMeasured).ToList();
        if (open.Count == 0)
            return hosts;
        var ids = open.SelectMany(new Calls([], services, Healthy).ServicesOf).ToHashSet();
        var edge = services.Where(service =>
            service.Spec.Name == Routes.EdgeNames.Edge && open.Exists(problem => problem.Place?.Step < PathStep.Task));
        var wanted = string.Join(',', ["-", .. ids, .. edge.Select(service => service.ID)]);

        var first = await inspection.CollectAsync(hosts, _ => [wanted], cancellation);
        hosts = With(hosts, first);
        var calls = new Calls(hosts, services, Healthy);
        var second = inspection.CollectAsync(hosts.Where(host => first.ContainsKey(host.Host.Target)),
            host => [wanted, "-", .. calls.ToTry(host).Where(call => ids.Contains(call.Caller.ID)).Select(call => call.Argument)],
            cancellation);
        // The counters should show these packets too.
        await PublicPorts.TryAsync(_probes.Where(probe => !probe.Works && closed.Count > 0), _ => false, cancellation);
        return With(hosts, await second, first);
    }

    private static bool IsWorthMeasuring(Problem problem) =>
        problem.Place is { } place && (problem.Nodes.Count > 0 || place.Step is PathStep.Task or PathStep.Dependency);

    private static List<HostReport> With(
        IEnumerable<HostReport> hosts, IReadOnlyDictionary<SshTarget, HostOutput> outputs,
        IReadOnlyDictionary<SshTarget, HostOutput>? earlier = null) =>
    [
        .. hosts.Select(host => outputs.TryGetValue(host.Host.Target, out var output)
            ? host with { Evidence = HostEvidence.Parse(output, earlier?.GetValueOrDefault(host.Host.Target)) }
            : host),
    ];
}
