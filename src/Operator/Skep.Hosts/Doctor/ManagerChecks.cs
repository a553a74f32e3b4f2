using Skep.Planning.Nodes;

namespace Skep.Hosts.Doctor;

/// <summary>Checks whether the managers can agree quickly, and also after a failure.</summary>
internal static class ManagerChecks
{
    /// <summary>A manager that uses more than this share of its processors has no reserve for the work after a restart.</summary>
    private const double BusyShare = 0.4;

    /// <summary>The longest round trip between managers that counts as short. Each write waits for one.</summary>
    private static readonly TimeSpan Far = TimeSpan.FromMilliseconds(25);

    public static IEnumerable<Finding> Quorum(Examination seen)
    {
        if (seen.Silence is { } reason)
            yield return new Finding(Severity.Problem, "managers",
                $"no manager is available, so the cluster cannot be changed: {reason}", WakeManagers(seen));
    }

    public static IEnumerable<Finding> Number(Examination seen)
    {
        var count = seen.Cluster?.Managers.Count() ?? 0;
        if (count > 2 && count % 2 == 0)
            yield return new Finding(Severity.Advice, "managers",
                $"there are {count}, an even number, which tolerates no more failures than {count - 1}", Promote(seen, 1));
        else if (count == 1 && seen.Cluster!.Nodes.Count >= 3)
            yield return new Finding(Severity.Advice, "managers",
                "there is only one. While it is down, the cluster cannot be changed", Promote(seen, 2));
    }

    public static IEnumerable<Finding> Drained(Examination seen)
    {
        // Without the tasks, nobody knows what a drain would leave behind.
        if (seen.Cluster is not { Data: { } data } cluster || cluster.Workers.Count(worker => worker is { IsReady: true, Availability: "active" }) < cluster.Managers.Count())
            return [];
        var hosts = seen.HostsOfNodes();
        // In cluster.yaml the user may have decided that a manager runs tasks too.
        return cluster.Managers.Where(manager => manager is { Availability: not "drain", IsNeeded: false } && hosts.GetValueOrDefault(manager.Id)?.Spec.Availability is null)
            .Select(manager => DrainAdvice(manager, cluster.NameOf(manager), [.. data[manager.Id].Where(one => one.Evidence != DataEvidence.LeftBehind)]));
    }

    public static IEnumerable<Finding> Snapshots(Examination seen)
    {
        if (seen.Cluster?.OldSnapshots is > 0 and var count)
            yield return new Finding(Severity.Advice, "managers",
                $"they retain {count} old Raft snapshot{(count == 1 ? "" : "s")}. Old snapshots are never read, use "
                + "disk space, and still contain deleted secrets", "docker swarm update --max-snapshots 0");
    }

    public static IEnumerable<Finding> Processors(Examination seen) => seen.Hosts.Where(host => host.Signs.Busy > BusyShare * host.Signs.Cores).Select(host =>
        new Finding(Severity.Advice, host.Name, string.Create(CultureInfo.InvariantCulture,
            $"its manager uses {host.Signs.Busy:0.0} of {host.Signs.Cores} CPUs on average. Recovery after a manager "
            + $"failure briefly needs several times as much"),
            "give the managers more CPUs, and run no containers on them. To size them, see 'skep cluster plan "
            + "capacity --help'"));

    public static IEnumerable<Finding> Distance(Examination seen) => seen.Connections
        .Where(connection => connection.Port == NetworkChecks.ClusterPort && connection.Time > Far && connection.From.IsManager)
        .Select(connection => (Pair: Checks.Some([connection.From.Name, connection.To.Name]), Time: connection.Time!.Value))
        .GroupBy(way => way.Pair, way => way.Time)
        .Select(way => new Finding(Severity.Advice, way.Key, string.Create(CultureInfo.InvariantCulture,
            $"the latency between these managers is {way.Min().TotalMilliseconds:0} ms. Every change waits for a "
            + $"majority of the managers"),
            "keep a majority of the managers close together. 'skep cluster plan capacity --sites' compares placements"));

    /// <summary>A drain would restart tasks with local data on empty volumes elsewhere, so it is neither advised nor done.</summary>
    private static Finding DrainAdvice(NodeFacts manager, string name, List<LocalData> data)
    {
        const string Problem =
            "this manager also runs tasks, although there are enough workers. A container that exhausts its memory or "
            + "CPU affects the whole cluster";
        if (data.Count == 0)
            return new Finding(Severity.Advice, manager.Hostname, Problem, $"docker node update --availability drain {name}", new Repair.Drain(manager.Id));

        var unmovable = data.FindAll(one => !one.IsMovable);
        var remedy = unmovable.Count == 0
            ? $"skep node empty {name}, which moves the volumes with their services"
            : $"move {List(unmovable)} by hand (skep cannot move this data), and only then run: skep node empty {name}";
        return new Finding(Severity.Advice, manager.Hostname, $"{Problem}. Do not drain it, or this data stays behind: {List(data)}", remedy);

        static string List(List<LocalData> data) => string.Join(", ", data.Select(one => $"{one}").Order(StringComparer.Ordinal));
    }

    /// <summary>A new cluster from what one manager has is the last resort: it is named only where a majority was asked and is gone.</summary>
    private static string WakeManagers(Examination seen)
    {
        if (seen.Hosts.FirstOrDefault(host => host.Facts.Skepd.State == "locked" || host.Facts.Engine.State == "locked") is { } locked)
            return $"unlock it: ssh {locked.Target} docker swarm unlock";
        if (seen.Managers.Count == 0)
            return "start the managers, or connect to a running one: skep -H ssh://USER@HOST doctor";
        var gone = seen.Managers.Where(seen.Silent.Contains).ToList();
        var left = seen.Managers.FirstOrDefault(manager => !seen.Unreachable.ContainsKey(manager));
        return gone.Count == 0 && left is null ? "see below why none of them can be inspected"
            : gone.Count == 0 ? $"check the log: ssh {left} journalctl -u skepd -u docker -n 50"
            : $"start {string.Join(" and ", gone)} again{(left is not null && gone.Count > seen.Managers.Count / 2 ? $". Only if they are permanently lost, recover without them: ssh {left} docker swarm init --force-new-cluster" : "")}";
    }

    /// <summary>What makes managers of so many workers.</summary>
    internal static string Promote(Examination seen, int count)
    {
        var cluster = seen.Cluster!;
        var hosts = seen.HostsOfNodes();
        if (hosts.Any(host => host.Value.Spec is { Role: HostRole.Manager, Machine: not null }))
            return seen.LostMachines.Count > 0 ? "skep apply, which creates the missing machines"
                : $"raise the count of 'managers' in cluster.yaml by {count}, then run: skep apply";
        var workers = cluster.Workers.Where(worker => worker is { IsReady: true, Availability: "active" }).Take(count).ToList();
        return workers.Count < count ? seen.Hosts.Count > 0
            ? "add a host with 'role: manager' to cluster.yaml, then run: skep apply"
                : "join another host as a manager; for the command, run: docker swarm join-token manager"
            // A worker needs skepd before it can be promoted, and skep apply sees to that.
            : seen.Hosts.Count > 0
                ? "set 'role: manager' for "
                + $"{string.Join(" and ", workers.Select(worker => hosts.GetValueOrDefault(worker.Id)?.Target.ToString() ?? worker.Hostname))} "
                + "in cluster.yaml, then run: skep apply"
            : cluster.IsSkep
                ? $"install skepd on {string.Join(" and ", workers.Select(worker => worker.Hostname))}, join it to the "
                + $"cluster, then run: docker node promote {string.Join(' ', workers.Select(cluster.NameOf))}"
            : $"docker node promote {string.Join(' ', workers.Select(cluster.NameOf))}";
    }
}
