namespace Skep.Hosts.Doctor;

/// <summary>Checks whether each host can do its work.</summary>
internal static class HostChecks
{
    /// <summary>A certificate with less than this part of its life left should have been renewed: nodes do that much earlier.</summary>
    private const double LeastLife = 0.1;

    /// <summary>In KiB.</summary>
    private const long LeastFree = 1 << 20;

    /// <summary>Linux' default.</summary>
    private const int UsualNeighbours = 1024;

    private static readonly TimeSpan MostAhead = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(40);

    public static IEnumerable<Finding> Engines(Examination seen)
    {
        var hosts = seen.HostsOfNodes();
        var leader = seen.Cluster?.Nodes.FirstOrDefault(node => node.IsLeader)?.Id ?? "";
        foreach (var (host, reason) in seen.Unreachable)
            yield return new Finding(Severity.Trouble, host.ToString(), $"it could not be looked at: {reason}", $"try 'ssh {host}' by hand, then run skep doctor again");
        foreach (var host in seen.Hosts.Where(host => !host.HasWorkingEngine))
        {
            var leads = hosts.GetValueOrDefault(leader) == host;
            yield return host.Facts.EngineVersion is null
                ? new Finding(Severity.Trouble, host.Name, "it has no Docker Engine", "skep apply")
                : new Finding(Severity.Trouble, host.Name, $"its Docker Engine does not answer{(leads ? ", though it leads the cluster. So nothing seems to be wrong, and its containers are gone" : "")}", $"ssh {host.Target} systemctl start docker. If it fails: journalctl -u docker", new Repair.Run(host.Target, HostScripts.StartEngine));
        }
        foreach (var node in seen.Cluster?.Nodes.Where(node => !node.IsReady) ?? [])
        {
            // The reason was named above.
            if (hosts.GetValueOrDefault(node.Id) is { HasWorkingEngine: false } || seen.Unreachable.Keys.Any(host => host.ToString() == node.Host))
                continue;
            var problem = node.Reachability == "reachable" ? "its manager works, and the managers do not hear from its engine. So it may even lead the cluster, while its containers are gone" : "the managers do not hear from its engine";
            if (node.Message.Length > 0)
                problem = $"{problem} ({node.Message})";
            yield return hosts.GetValueOrDefault(node.Id) is { } host
                ? new Finding(Severity.Trouble, node.Hostname, $"{problem}, though that answers here", $"see why: ssh {host.Target} journalctl -u docker -n 50")
                : new Finding(Severity.Trouble, node.Hostname, problem, $"see there whether it runs: systemctl status docker. If the machine is gone for good: docker node rm --force {seen.Cluster!.NameOf(node)}");
        }
    }

    /// <summary>Finds machines of providers that should be nodes and are not.</summary>
    public static IEnumerable<Finding> Machines(Examination seen) => seen.LostMachines.GroupBy(machine => machine.Value.Replace(machine.Key, "NAME", StringComparison.Ordinal))
        .Select(machines => new Finding(Severity.Trouble, Checks.Some(machines.Select(machine => machine.Key)), $"{(machines.Count() == 1 ? "this machine is" : "these machines are")} in cluster.yaml and no part of the cluster", machines.First().Value));

    public static IEnumerable<Finding> Availability(Examination seen)
    {
        if (seen.Cluster is not { } cluster)
            yield break;
        var ready = cluster.Nodes.Where(node => node.IsReady).OrderBy(node => node.Role).ToList();
        if (ready.Count > 0 && !cluster.HasRoom)
            yield return new Finding(Severity.Trouble, "nodes", "none of them takes tasks: those that are ready are all drained or paused", $"docker node update --availability active {cluster.NameOf(ready[0])}");
        // Managers stay drained as long as there are enough workers.
        foreach (var node in ready.Where(node => node is { Role: HostRole.Worker, Formerly: not null }))
            yield return new Finding(Severity.Trouble, node.Hostname, "skep drained it for some work, and it takes no tasks. If no skep command is at work now, that one was cut off", seen.Hosts.Count > 0 ? "skep apply" : $"docker node update --availability {node.Formerly} --label-rm {NodeFacts.DrainedLabel} {cluster.NameOf(node)}");
    }

    public static IEnumerable<Finding> Clocks(Examination seen)
    {
        // The operator's clock may be wrong, so the time of most clocks counts as right.
        List<(string Name, string Remedy, ClockLead Clock)> clocks =
        [
            .. seen.Hosts.Where(host => host.Signs.Clock is not null).Select(host => (host.Name, $"ssh {host.Target} timedatectl set-ntp true, or install chrony there", host.Signs.Clock!.Value)),
            ("this machine", "timedatectl set-ntp true", default),
        ];
        var right = clocks.Select(clock => clock.Clock.Middle).Order().ElementAt(clocks.Count / 2);
        foreach (var (name, remedy, clock) in clocks)
        {
            var ahead = clock.Middle - right;
            if (ahead.Duration() - clock.Doubt > MostAhead)
                yield return new Finding(Severity.Trouble, name, string.Create(CultureInfo.InvariantCulture, $"its clock is {ahead.Duration().TotalSeconds:0} s {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} the others. Certificates and logs need the right time"), remedy);
        }
    }

    public static IEnumerable<Finding> Disks(Examination seen)
    {
        foreach (var host in seen.Hosts)
        {
            if (host.Signs.Sync > SlowSync)
                yield return new Finding(Severity.Trouble, host.Name, string.Create(CultureInfo.InvariantCulture, $"the disk with the managers' log takes {host.Signs.Sync.Value.TotalMilliseconds:0} ms for a synced write, and every change in the cluster waits for it"), "move the manager to a machine with a faster disk (SSD), or what else writes there to another disk");
            if (host.Signs.Free < LeastFree)
                yield return new Finding(Severity.Trouble, host.Name, $"only {host.Signs.Free.Value / 1024} MiB are free on the disk of the engine or the manager", $"ssh {host.Target} docker system prune, or a larger disk");
        }
    }

    public static IEnumerable<Finding> Neighbours(Examination seen)
    {
        var needed = ClusterPlan.NeighboursFor(Math.Max(seen.Hosts.Count, seen.Cluster?.Nodes.Count ?? 0));
        foreach (var host in seen.Hosts)
        {
            // As in Linux' defaults, the two lower thresholds are an eighth and a half of the limit.
            if (host.Signs.Thresholds is not [var first, var second, var third] || (first >= needed / 8 && second >= needed / 2 && third >= needed))
                continue;
            // The remedy lowers none of them.
            var limit = new[] { needed, UsualNeighbours, first * 8, second * 2, third }.Max();
            yield return new Finding(Severity.Trouble, host.Name, $"its kernel remembers too few neighbours for a cluster of this size (gc_thresh1 to 3 are {string.Join(", ", host.Signs.Thresholds)}). Connections then fail now and then",
                $"ssh {host.Target} sysctl -w net.ipv4.neigh.default.gc_thresh3={limit} net.ipv4.neigh.default.gc_thresh2={limit / 2} net.ipv4.neigh.default.gc_thresh1={limit / 8}", new Repair.Run(host.Target, HostScripts.RaiseNeighbourLimit, limit.ToString(CultureInfo.InvariantCulture)));
        }
    }

    public static IEnumerable<Finding> Firewall(Examination seen) => seen.Hosts.Where(host => host.Signs.WantsNftables).Select(host =>
        new Finding(Severity.Trouble, host.Name, "its engine is told to use nftables for its firewall, and then it can be in no cluster",
            "remove \"firewall-backend\": \"nftables\" from /etc/docker/daemon.json there, or, from Docker Engine 29.6 on, add \"features\": {\"swarm-nftables\": true}. Then type: systemctl restart docker"));

    public static IEnumerable<Finding> Certificates(Examination seen)
    {
        if (seen.Cluster is { } cluster && cluster.RootEnd - seen.Now < TimeSpan.FromDays(180))
            yield return new Finding(Severity.Trouble, "managers", $"the certificate of the cluster's CA {End(cluster.RootEnd, seen.Now)}. Then no node trusts another any more", "docker swarm ca --rotate");
        foreach (var host in seen.Hosts)
        {
            var life = host.Signs.Certificates.Where(certificate => certificate.End - seen.Now < (certificate.End - certificate.Begin) * LeastLife).MinBy(certificate => certificate.End);
            if (life is not null)
                yield return new Finding(Severity.Trouble, host.Name, $"its certificate {End(life.End, seen.Now)}, and was not renewed as it should have been. Without one it is no part of the cluster", $"see whether it reaches the managers: ssh {host.Target} journalctl -u docker -u skepd. New certificates for all nodes: docker swarm ca --rotate");
        }

        static string End(DateTimeOffset end, DateTimeOffset now) => string.Create(CultureInfo.InvariantCulture, $"{(end < now ? "ended" : "ends")} on {end:yyyy-MM-dd}");
    }
}
