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
        var (hosts, explained) = (seen.HostsOfNodes(), seen.Faulty(Faults.Effects.Heartbeats));
        var leader = seen.Cluster?.Nodes.FirstOrDefault(node => node.IsLeader)?.Id ?? "";
        foreach (var (host, reason) in seen.Unreachable)
            yield return new Finding(Severity.Problem, host.ToString(), $"cannot inspect the host: {reason}",
                $"check that 'ssh {host}' works, then run skep doctor again");
        foreach (var host in seen.Hosts.Where(host => !host.HasWorkingEngine && !explained.Contains(host.Target)))
        {
            var asLeader = hosts.GetValueOrDefault(leader) != host ? ""
                : ", although this host is the leader. The cluster may look healthy while this host's containers are down";
            yield return host.Facts.EngineVersion is null
                ? new Finding(Severity.Problem, host.Name, "Docker Engine is not installed", "skep apply")
                : new Finding(Severity.Problem, host.Name, $"Docker Engine is not responding{asLeader}",
                    $"ssh {host.Target} systemctl start docker. If it fails: journalctl -u docker",
                    new Repair.Run(host.Target, HostScript.StartEngine));
        }
        var outside = seen.Hosts.Where(host => host is { HasWorkingEngine: true, Facts.Engine.State: "inactive", Spec.Machine: null })
            .Where(host => !explained.Contains(host.Target)).ToList();
        if (seen.Cluster is not null && outside.Count > 0)
            yield return new Finding(Severity.Problem, Checks.Some(outside.Select(host => host.Name)),
                "in cluster.yaml, but not in the cluster", "skep apply");
        foreach (var node in seen.Cluster?.Nodes.Where(node => !node.IsReady) ?? [])
        {
            if (hosts.GetValueOrDefault(node.Id) is not { HasWorkingEngine: true } host || explained.Contains(host.Target))
                continue;
            yield return new Finding(Severity.Problem, node.Hostname,
                "its engine responds locally, but sends no heartbeats to the managers",
                $"check its log: ssh {host.Target} journalctl -u docker -n 50");
        }
    }

    /// <summary>Finds machines of providers that should be nodes and are not.</summary>
    public static IEnumerable<Finding> Machines(Examination seen) => seen.LostMachines.GroupBy(machine => machine.Value.Replace(machine.Key, "NAME", StringComparison.Ordinal))
        .Select(machines => new Finding(Severity.Problem, Checks.Some(machines.Select(machine => machine.Key)),
            $"{(machines.Count() == 1 ? "this machine is" : "these machines are")} in cluster.yaml but not in the cluster", machines.First().Value));

    public static IEnumerable<Finding> Availability(Examination seen)
    {
        if (seen.Cluster is not { } cluster)
            yield break;
        var ready = cluster.Nodes.Where(node => node.IsReady).OrderBy(node => node.Role).ToList();
        // Managers stay drained as long as there are enough workers.
        foreach (var node in ready.Where(node => node is { Role: HostRole.Worker, Formerly: not null }))
            yield return new Finding(Severity.Problem, node.Hostname,
                "skep drained it temporarily and has not reactivated it. Unless a skep command is still running, that "
                + "command was interrupted", seen.Hosts.Count > 0 ? "skep apply" : $"docker node update --availability {node.Formerly} --label-rm {NodeFacts.DrainedLabel} {cluster.NameOf(node)}");
        foreach (var node in ready
            .Where(node => node.Role == HostRole.Manager && node.Labels.ContainsKey(SpareManagers.MaintenanceLabel)))
            yield return new Finding(Severity.Problem, node.Hostname,
                "skep drained it for maintenance, so no deployment can use it. Unless a skep command is still running, "
                + "that command was interrupted",
                seen.Hosts.Count > 0
                    ? "skep apply"
                    : $"docker node update --label-rm {SpareManagers.MaintenanceLabel} {cluster.NameOf(node)}");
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
                yield return new Finding(Severity.Problem, name, string.Create(CultureInfo.InvariantCulture,
                    $"its clock is {ahead.Duration().TotalSeconds:0} s "
                    + $"{(ahead > TimeSpan.Zero ? "ahead of" : "behind")} the others. Certificates and logs depend on "
                    + $"the correct time"), remedy);
        }
    }

    public static IEnumerable<Finding> Disks(Examination seen)
    {
        foreach (var host in seen.Hosts)
        {
            if (host.Signs.Sync > SlowSync)
                yield return new Finding(Severity.Problem, host.Name, string.Create(CultureInfo.InvariantCulture,
                    $"a synced write to the Raft log's disk takes {host.Signs.Sync.Value.TotalMilliseconds:0} ms, "
                    + $"which delays every change to the cluster"),
                        "move the manager to a faster disk (SSD), or move other write-heavy workloads off this disk");
            var disks = host.State.EngineDisks.Append(host.State.SkepdDisk).OfType<Faults.HostDisk>().DistinctBy(disk => disk.Mount);
            foreach (var disk in disks.Where(disk => disk is { Free: < LeastFree, IsFull: false }))
            {
                var prune = host.State.EngineDisks.Contains(disk) ? $", such as with: {host.Target.RootCommand("docker image prune")}" : "";
                yield return new Finding(Severity.Problem, host.Name, $"only {disk.Free / 1024} MiB are free on {disk.Mount}",
                    $"enlarge the disk, or free space{prune}");
            }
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
            const string Threshold = "net.ipv4.neigh.default.gc_thresh";
            // The remedy lowers none of them.
            var limit = new[] { needed, UsualNeighbours, first * 8, second * 2, third }.Max();
            yield return new Finding(Severity.Problem, host.Name,
                "the kernel's neighbour (ARP) table is too small for a cluster of this size (gc_thresh1 to 3 are "
                + $"{string.Join(", ", host.Signs.Thresholds)}), which causes intermittent connection failures",
                $"ssh {host.Target} sysctl -w {Threshold}3={limit} {Threshold}2={limit / 2} {Threshold}1={limit / 8}",
                new Repair.Run(host.Target, HostScript.RaiseNeighbourLimit, $"{limit}"));
        }
    }

    public static IEnumerable<Finding> Firewall(Examination seen) => seen.Hosts.Where(host => host.Signs.WantsNftables).Select(host =>
        new Finding(Severity.Problem, host.Name,
            "its engine uses the nftables firewall backend, which does not support Swarm mode",
            "remove \"firewall-backend\": \"nftables\" from /etc/docker/daemon.json on that host or, with Docker "
            + "Engine 29.6 or newer, add \"features\": {\"swarm-nftables\": true}. Then run: systemctl restart docker"));

    public static IEnumerable<Finding> Certificates(Examination seen)
    {
        if (seen.Cluster is { } cluster && cluster.RootEnd - seen.Now < TimeSpan.FromDays(180))
            yield return new Finding(Severity.Problem, "managers",
                $"the cluster's CA certificate {End(cluster.RootEnd, seen.Now)}. Without a valid one, nodes cannot "
                + "authenticate each other", "docker swarm ca --rotate");
        foreach (var host in seen.Hosts)
        {
            var life = host.Signs.Certificates.Where(certificate => certificate.End - seen.Now < (certificate.End - certificate.Begin) * LeastLife).MinBy(certificate => certificate.End);
            if (life is not null)
                yield return new Finding(Severity.Problem, host.Name,
                    $"its certificate {End(life.End, seen.Now)} and was not renewed in time. Without a valid one, the "
                    + "node cannot connect to the cluster",
                        $"check that it can reach the managers: ssh {host.Target} journalctl -u docker -u skepd. To "
                        + "reissue all node certificates: docker swarm ca --rotate");
        }

        static string End(DateTimeOffset end, DateTimeOffset now) => string.Create(CultureInfo.InvariantCulture, $"{(end < now ? "expired" : "expires")} on {end:yyyy-MM-dd}");
    }
}
