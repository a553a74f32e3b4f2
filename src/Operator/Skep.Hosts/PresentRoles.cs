namespace Skep.Hosts;

/// <summary>The roles for a new cluster.yaml, where its hosts may form a cluster already.</summary>
public static class PresentRoles
{
    /// <summary>Asks the hosts what they are. Those that do not answer count as new; the run that follows reports them.</summary>
    /// <param name="hosts">With the roles that they would have in a new cluster.</param>
    public static async Task<List<HostSpec>> KeepAsync(List<HostSpec> hosts, ISsh ssh, TimeProvider clock,
        CancellationToken cancellation)
    {
        var targets = hosts.ToLookup(host => host.Role, host => host.Target);
        var managers = await HostFacts.ReadAllAsync(ssh, clock, targets[HostRole.Manager], failed: null, cancellation);
        // The thousands of workers of a new cluster need not be asked twice.
        var asked = managers.Values.Any(host => host.Engine.IsActive) ? targets[HostRole.Worker] : [];
        var workers = await HostFacts.ReadAllAsync(ssh, clock, asked, failed: null, cancellation);
        return Keep(hosts, managers.Concat(workers).ToDictionary());
    }

    /// <summary>Members keep their roles. New hosts become managers only while the cluster has no workers and too few managers.</summary>
    internal static List<HostSpec> Keep(List<HostSpec> hosts, IReadOnlyDictionary<SshTarget, HostFacts> facts)
    {
        var members = facts.Where(host => host.Value.Engine.IsActive).ToDictionary(
            host => host.Key,
            host => host.Value.Skepd.IsManager || host.Value.Engine.IsManager ? HostRole.Manager : HostRole.Worker);
        if (!members.ContainsValue(HostRole.Manager))
            return hosts;
        var vacancies = members.ContainsValue(HostRole.Worker) ? 0 : hosts.Count(host => host.Role == HostRole.Manager) - members.Count;
        var newManagers = hosts.Select(host => host.Target).Where(host => !members.ContainsKey(host)).Take(vacancies).ToHashSet();
        return
        [
            .. hosts.Select(host => host with
            {
                Role = members.GetValueOrDefault(host.Target, newManagers.Contains(host.Target) ? HostRole.Manager : HostRole.Worker),
            }),
        ];
    }
}
