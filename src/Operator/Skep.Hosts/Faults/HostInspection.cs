using System.Collections.Concurrent;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Asks the hosts of cluster.yaml what the managers cannot know, within seconds.</summary>
public sealed class HostInspection(ClusterSpec spec, ISsh ssh, TimeProvider clock)
{
    /// <summary>Of more hosts, only managers and the nodes of problems are asked.</summary>
    public const int MaxHosts = 24;

    private const int MaxMeasured = 5;

    /// <summary>Longer than ssh waits for a connection, so that it can say why.</summary>
    private static readonly TimeSpan s_hostTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan s_managerTimeout = TimeSpan.FromSeconds(6);

    public async Task<IReadOnlyList<HostReport>> ReportsAsync(
        IEnumerable<Problem> problems, IReadOnlyList<NodeFacts> nodes, CancellationToken cancellation)
    {
        var ids = problems.SelectMany(problem => problem.Nodes).ToHashSet();
        var suspects = nodes.Where(node => ids.Contains(node.Id)).Select(node => node.Host).ToHashSet();
        var hosts = spec.Hosts.Count <= MaxHosts ? spec.Hosts
            : [.. spec.Managers.Union(spec.Hosts.Where(host => suspects.Contains(host.Target.ToString()))).Take(MaxHosts)];
        var (states, silences) = (new ConcurrentDictionary<SshTarget, HostState>(), new ConcurrentDictionary<SshTarget, string>());
        await HostLoop.AskAsync(clock, hosts, host => host.Target,
            async (host, stop) =>
                states[host.Target] = HostState.Parse(await ssh.InspectAsync(host.Target, HostScript.InspectFaults, stop)),
            (host, reason) => silences[host] = reason, cancellation, s_hostTimeout);
        return
        [
            .. hosts.Select(host => HostReport.Of(spec, host, states.GetValueOrDefault(host.Target), nodes) with
            {
                Silence = silences.GetValueOrDefault(host.Target, ""),
            }),
        ];
    }

    /// <summary>Reads settings and counters, probes from the containers of the problems, and reads them again.</summary>
    /// <param name="problems">Those that no fault of a host explains.</param>
    /// <param name="meanwhile">Other probes, whose packets the counters should show.</param>
    public async Task<IReadOnlyList<HostReport>> MeasureAsync(
        IReadOnlyList<HostReport> hosts, IEnumerable<Problem> problems, IReadOnlyList<Types.Service> services, HealthyState? healthy,
        Func<Task> meanwhile, CancellationToken cancellation)
    {
        // A release that has just failed needs no other cause.
        var open = problems.Where(problem =>
            problem.Place is not null && problem.Remedy.Commands.FirstOrDefault()?.Kind != CommandKind.Rollback)
            .Where(problem => problem.Nodes.Count > 0 || problem.Place!.Step is PathStep.Task or PathStep.Dependency)
            .Take(MaxMeasured).ToList();
        if (open.Count == 0)
            return hosts;
        var ids = open.SelectMany(new Calls([], services, healthy).ServicesOf).Distinct().ToList();
        var edge = services.Where(service =>
            service.Spec.Name == Routes.EdgeNames.Edge && open.Exists(problem => problem.Place!.Step < PathStep.Task));
        var wanted = string.Join(',', ids.Concat(edge.Select(service => service.ID)).Prepend("-"));
        var first = await CollectAsync(hosts, _ => [wanted], cancellation);
        hosts = [.. hosts.Select(host =>
            host with { Evidence = HostEvidence.Parse(first.GetValueOrDefault(host.Host.Target) ?? new("")) })];
        var calls = new Calls(hosts, services, healthy);
        var reading = CollectAsync(hosts,
            host => [wanted, "-", .. calls.From(host).Where(call => ids.Contains(call.From.ServiceId))
                .Select(call => call.Argument)], cancellation);
        await meanwhile();
        var second = await reading;
        return [.. hosts.Select(host => second.TryGetValue(host.Host.Target, out var output)
            ? host with { Evidence = HostEvidence.Parse(output, first.GetValueOrDefault(host.Host.Target)) } : host)];
    }

    /// <summary>Stores the settings of a healthy cluster, for the next problem.</summary>
    public async Task RememberAsync(IReadOnlyList<NodeFacts> nodes, IEnumerable<OutsideProbe> probes, CancellationToken cancellation)
    {
        List<HostReport> hosts =
            [.. spec.Managers.Union(spec.Hosts).Take(MaxHosts).Select(host => HostReport.Of(spec, host, new(), nodes))];
        var outputs = await CollectAsync(hosts, _ => ["all"], cancellation);
        HealthyState.Of(clock.GetUtcNow(),
            hosts.Select(host => host with { Evidence = HostEvidence.Parse(outputs.GetValueOrDefault(host.Host.Target) ?? new("")) }),
            probes.Where(probe => probe.Works).Select(probe => probe.Key)).Write(spec.ClusterId ?? "");
    }

    private async Task<ConcurrentDictionary<SshTarget, HostOutput>> CollectAsync(
        IEnumerable<HostReport> hosts, Func<HostReport, string[]> arguments, CancellationToken cancellation)
    {
        var outputs = new ConcurrentDictionary<SshTarget, HostOutput>();
        await HostLoop.AskAsync(clock, hosts.Where(host => host.State is not null).Take(MaxHosts), host => host.Host.Target,
            async (host, stop) => outputs[host.Host.Target] =
                new(await ssh.RunAsync(host.Host.Target, HostScript.CollectEvidence, arguments(host), cancellation: stop)),
            (_, _) => { }, cancellation, s_hostTimeout);
        return outputs;
    }

    /// <returns>A manager of this cluster that reaches a leader; null if none does.</returns>
    public async Task<SshTarget?> FindLeaderAsync(CancellationToken cancellation)
    {
        var found = new ConcurrentQueue<SshTarget>();
        await HostLoop.AskAsync(clock, spec.Managers, host => host.Target, async (host, stop) =>
        {
            using var api = ssh.Connect(host.Target, spec.ManagerSocket);
            if ((await api.Swarm.GetAsync(stop)).ID == spec.ClusterId)
                found.Enqueue(host.Target);
        }, (_, _) => { }, cancellation, s_managerTimeout);
        return found.FirstOrDefault();
    }
}
