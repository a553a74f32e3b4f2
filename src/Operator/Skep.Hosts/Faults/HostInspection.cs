using System.Collections.Concurrent;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>Asks the hosts of cluster.yaml what the managers cannot know, within seconds.</summary>
public sealed class HostInspection(ClusterSpec spec, ISsh ssh, TimeProvider clock)
{
    /// <summary>Of more hosts, only managers and the nodes of problems are asked.</summary>
    public const int MaxHosts = 24;

    /// <summary>Longer than ssh waits for a connection, so that it can say why.</summary>
    private static readonly TimeSpan s_hostTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A call that fails twice takes up to 12 s.</summary>
    private static readonly TimeSpan s_evidenceTimeout = TimeSpan.FromSeconds(30);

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

    /// <returns>The outputs of the hosts that answer. Those without a state are not asked.</returns>
    internal async Task<IReadOnlyDictionary<SshTarget, HostOutput>> CollectAsync(
        IEnumerable<HostReport> hosts, Func<HostReport, string[]> arguments, CancellationToken cancellation)
    {
        var outputs = new ConcurrentDictionary<SshTarget, HostOutput>();
        await HostLoop.AskAsync(clock, hosts.Where(host => host.State is not null).Take(MaxHosts), host => host.Host.Target,
            async (host, stop) => outputs[host.Host.Target] =
                new(await ssh.RunAsync(host.Host.Target, HostScript.CollectEvidence, arguments(host), cancellation: stop)),
            (_, _) => { }, cancellation, s_evidenceTimeout);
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
