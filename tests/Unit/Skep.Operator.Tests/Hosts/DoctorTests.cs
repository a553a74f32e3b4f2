using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Hosts.Doctor;
using Skep.Hosts.Faults;
using Xunit;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Hosts;

/// <summary>Each trouble is staged on a healthy cluster of three managers and three workers, and is the only thing that the doctor names.</summary>
public sealed class DoctorTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 17, 12, 0, 0, TimeSpan.Zero);

    /// <summary>What is staged; where it is found; what is said of it; what helps.</summary>
    private static readonly Dictionary<string, (Func<Examination, Examination> Stage, string Where, string Problem, string Remedy)> Troubles = new()
    {
        ["no manager answers"] = (seen => seen with { Cluster = null, Silence = "there is no leader" }, "managers", "there is no leader", "ssh m1 journalctl -u skepd"),
        ["a locked manager"] = (seen => Host(seen, "m2", host => host with { Facts = host.Facts with { Skepd = new SwarmPart("locked", "", false, "") } }) with { Cluster = null, Silence = "m2 says \"locked\"" }, "managers", "locked", "ssh m2 docker swarm unlock"),
        ["four managers"] = (seen => Node(seen, "w1", node => node with { Role = HostRole.Manager, Reachability = "reachable", Availability = "drain" }), "managers", "an even number", "set 'role: manager' for w2"),
        ["a machine that never came up"] = (seen => seen with { LostMachines = new Dictionary<string, string> { ["swarm-worker7"] = "the machine was created but did not start. Recreate it with: skep machine rm swarm-worker7 && skep apply" } }, "swarm-worker7", "not in the cluster", "skep machine rm swarm-worker7"),
        ["an upgrade that was cut off"] = (seen => Node(seen, "w1", node => node with { Availability = "drain", Labels = new Dictionary<string, string> { [NodeFacts.HostLabel] = "w1", [NodeFacts.DrainedLabel] = "active" } }), "w1", "skep drained it", "skep apply"),
        ["an upgrade of a manager that was cut off"] = (seen => Node(seen, "m1", node => node with
        {
            Labels = new Dictionary<string, string>(node.Labels) { [Docker.SpareManagers.MaintenanceLabel] = "true" },
        }), "m1", "for maintenance", "skep apply"),
        ["a single manager"] = (seen => Node(Node(seen, "m2", Worker), "m3", Worker), "managers", "there is only one", "set 'role: manager' for m2 and m3"),
        ["a working manager"] = (seen => Node(seen, "m1", node => node with { Availability = "active" }), "m1", "also runs tasks", "--availability drain m1"),
        ["old snapshots"] = (seen => Cluster(seen, cluster => cluster with { OldSnapshots = 2 }), "managers", "2 old Raft snapshots", "--max-snapshots 0"),
        ["a busy manager"] = (seen => Signs(seen, "m1", signs => signs with { Busy = 1.5 }), "m1", "1.5 of 2 CPUs", "skep cluster plan capacity"),
        ["managers far apart"] = (seen => Connected(seen, "m1", "m2", "2377/tcp", 80), "m1, m2", "between these managers is 80 ms", "majority"),
        ["ssh fails"] = (seen => seen with { Unreachable = new Dictionary<SshTarget, string> { [SshTarget.Parse("w9")] = "it refused the key" } }, "w9", "refused the key", "skep doctor"),
        ["a stopped engine"] = (seen => Node(Host(seen, "w1", host => host with { Facts = host.Facts with { EngineVersion = "stopped", Engine = SwarmPart.None } }), "w1", node => node with { IsReady = false }), "w1", "is not responding", "systemctl start docker"),
        ["the leader's engine stopped"] = (seen => Node(Host(seen, "m1", host => host with { Facts = host.Facts with { EngineVersion = "stopped", Engine = SwarmPart.None } }), "m1", node => node with { IsReady = false }), "m1", "this host is the leader", "systemctl start docker"),
        ["a silent node"] = (seen => Node(seen, "w1", node => node with { IsReady = false }), "w1", "sends no heartbeats", "ssh w1 journalctl -u docker"),
        ["a clock ahead"] = (seen => Clock(seen, "w2", 90), "w2", "90 s ahead", "set-ntp"),
        ["the operator's clock ahead"] = (seen => seen.Hosts.Aggregate(seen, (all, host) => Clock(all, host.Name, -90)), "this machine", "90 s ahead", "set-ntp"),
        ["a slow disk"] = (seen => Signs(seen, "m1", signs => signs with { Sync = TimeSpan.FromMilliseconds(120) }), "m1", "120 ms", "SSD"),
        ["a nearly full disk"] = (
            seen => Host(seen, "w1", host => host with { State = new() { EngineDisks = [new("/data", 50 << 20, 200 << 10)] } }),
            "w1", "200 MiB are free on /data", "prune"),
        ["few neighbours"] = (seen => Signs(seen, "w1", signs => signs with { Thresholds = [16, 32, 64] }), "w1", "gc_thresh", "gc_thresh3=1024"),
        ["few neighbours before cleaning"] = (seen => Signs(seen, "w1", signs => signs with { Thresholds = [8, 512, 4096] }), "w1", "gc_thresh", "gc_thresh3=4096"),
        ["no forwarding"] = (
            seen => Host(seen, "w1", host => host with { State = new() { LacksForwarding = true } }),
            "w1", "IP forwarding is off", "ip_forward=1"),
        ["a dead tunnel"] = (
            seen => Node(Host(seen, "w1", host => host with { State = new() { DeadTunnel = new(UnitState.Stopped) } }), "w1",
                node => node with { IsReady = false }),
            "w1", "WireGuard tunnel of w1 is down", "ssh w1 sudo systemctl restart wg-quick@skep0"),
        ["a VPN's route"] = (seen => Signs(seen, "w1", signs => signs with { BridgeOverlap = "172.18.0.0/17" }), "w1", "docker_gwbridge", "ip route del 172.18.0.0/17"),
        ["a virtual IP without IPVS"] = (
            seen => Signs(seen, "w1", signs => signs with { LacksIpvs = true }), "w1", "This can affect web", "endpoint_mode: dnsrr"),
        ["a manager whose engine has kept the Docker socket"] = (
            seen => Signs(Signs(seen, "m2", signs => signs with { EngineKeepsSocket = true }),
                "w1", signs => signs with { EngineKeepsSocket = true }),
            "m2", "answers on /var/run/docker.sock", "ssh m2 sudo /usr/lib/skep/docker-socket take"),
        ["nftables"] = (seen => Signs(seen, "w1", signs => signs with { WantsNftables = true }), "w1", "nftables", "daemon.json"),
        ["an old certificate"] = (seen => Signs(seen, "w1", signs => signs with { Certificates = [new CertificateLife(Now.AddDays(-89), Now.AddDays(1))] }), "w1", "expires on 2026-12-18", "docker swarm ca --rotate"),
        ["an old CA"] = (seen => Cluster(seen, cluster => cluster with { RootEnd = Now.AddDays(-1) }), "managers", "expired on 2026-12-16", "docker swarm ca --rotate"),
        ["a closed port"] = (seen => Connected(Connected(seen, "w1", "w2", "7946/tcp", null), "m1", "w2", "7946/tcp", null), "w2", "7946/tcp is unreachable from m1, w1", "--dport 7946"),
        ["a closed data port"] = (seen => Connected(seen, "w1", "w2", "4789/udp", null), "w2", "4789/udp", "-p udp --dport 4789 -j ACCEPT -s 10.0.0."),
        ["a black hole"] = (seen => Connected(seen, "w1", "w2", "full-size", null), "w1", "small packets reach w2", "tracepath"),
        ["a public address"] = (seen => Host(seen, "w1", host => host with { Facts = host.Facts with { Addresses = [.. host.Facts.Addresses, "192.0.2.1"] } }),
            "w1", "anybody can send packets", "firewall: true"),
        ["clear text on the internet"] = (seen => Node(seen, "w1", node => node with { Address = "192.0.2.1" }), "ingress, web", "in clear text", "encrypt-overlays"),
        ["a closed gossip port"] = (seen => Signs(Signs(seen, "w1", signs => signs with { Complaints = 9 }), "w2", signs => signs with { Complaints = 4 }), "w1", "7946/udp", "-p udp --dport 7946"),
        ["a small MTU"] = (seen => Signs(seen, "w1", signs => signs with { Mtu = 1400 }), "w1", "the MTU of eth0 is 1400", "ip link set eth0 mtu 1500"),
        ["a small MTU everywhere"] = (seen => seen.Hosts.Aggregate(seen, (all, host) => Signs(all, host.Name, signs => signs with { Mtu = 1450 })), "m1, m2, m3, w1 and 2 more", "sent on ingress, web", "recreate the networks"),
        ["an address of nobody"] = (seen => Signs(seen, "w1", signs => signs with { Advertised = "172.17.0.1" }), "w1", "172.17.0.1, which is not one of the host's addresses", "--advertise-addr"),
        ["another address than wanted"] = (seen => Host(seen, "w1", host => host with { Spec = host.Spec with { Address = "192.168.0.7" } }), "w1", "cluster.yaml specifies 192.168.0.7", "--advertise-addr"),
        ["a full subnet"] = (
            seen => Cluster(seen, cluster => cluster with { Tasks = [.. Enumerable.Range(0, 220).Select(_ => Task("web", "w1"))] }),
            "web", "222 of this network's 253 addresses", "--subnet"),
        ["engines that do not mix"] = (seen => Encrypted(Node(seen, "w1", node => node with { EngineVersion = "25.0.14" })), "w1", "25.0.14 is incompatible with 28.5.2", "29.2.1"),
        ["an engine that loses names"] = (seen => Node(seen, "w1", node => node with { EngineVersion = "29.5.0" }), "w1", "can no longer resolve service names", "docker service update --force"),
        ["an engine without storage plugins"] = (
            seen => Node(Mount(seen, new() { Type = "cluster", Source = "shared" }), "w1",
                node => node with { EngineVersion = "27.5.1+dfsg1" }),
            "w1", "(CSI) do not work", "28.2.0"),
        ["an engine without routes"] = (seen => Node(seen, "w1", node => node with { EngineVersion = "28.2.2" }), "w1", "overlay networks have no routes", "another version"),
        ["an engine that cannot reach itself"] = (seen => Node(seen, "w1", node => node with { EngineVersion = "29.8.0" }), "w1", "their own host's address", "another version"),
        ["published ports over IPv6"] = (
            seen => Web(Node(seen, "w1", node => node with { Address = "fd00::7" }), web => web.EndpointSpec = new() { Ports = [new()] }),
            "m1, m2, m3, w1 and 2 more", "over IPv6", "IPv4"),
        ["logs without rotation"] = (seen => Host(seen, "w1", host => host with { Facts = host.Facts with { HasUnboundedLogs = true } }), "w1", "not rotated", "daemon.json"),
        ["log options as flags"] = (seen => Host(seen, "w1", host => host with { Facts = host.Facts with { HasUnboundedLogs = true, HasLogFlags = true } }),
            "w1", "not rotated", "--log-opt max-size"),
        ["an old skepd"] = (seen => seen with { Hosts = [.. seen.Hosts.Select(host => host with { Facts = host.Facts with { SkepVersion = "0.2.0" } })] },
            "managers", "skepd 0.2.0", "skep upgrade"),
        ["two versions of skepd"] = (seen => Host(seen, "m2", host => host with { Facts = host.Facts with { SkepVersion = "0.2.0" } }), "managers", "m2 0.2.0", "skep apply"),
        ["data that nothing saves"] = (seen => Volume(seen, []), "data", "no backup is configured for db_data", "skep volume backup db_data"),
        ["an anonymous volume beside a backup"] = (
            seen => Mount(Volume(seen, new() { ["db_data"] = Now }), new() { Type = "volume", Target = "/cache" }),
            "web", "at /cache is in no backup", "named volume"),
        ["data in another site, with Skep's managers"] = (
            seen => Tasks(Node(Node(seen with { Cluster = seen.Cluster! with { IsSkep = true } }, "w1", Site("ams")), "w2", Site("fra")), Task("db", "w1"), Task("web", "w2")),
            "web", "1 of its 2 tasks run in fra", "skep cluster rebalance web"),
        ["a host that never joined"] = (
            seen => Host(seen, "w1", host => host with { Facts = host.Facts with { Engine = SwarmPart.None with { State = "inactive" } } }),
            "w1", "not in the cluster", "skep apply"),
        ["data in another site"] = (seen => Tasks(Node(Node(seen, "w1", Site("ams")), "w2", Site("fra")), Task("db", "w1"), Task("web", "w2")), "web", "1 of its 2 tasks run in fra", "node.labels.site==ams web"),
    };

    public static TheoryData<string> Names => [.. Troubles.Keys];

    [Fact]
    public void A_healthy_cluster_has_no_troubles()
    {
        Assert.Empty(Checks.Run(Healthy()));
        // Odd engines among themselves, or without encrypted networks, understand each other.
        Assert.Empty(Checks.Run(Node(Healthy(), "w1", node => node with { EngineVersion = "25.0.14" })));
        Assert.Empty(Checks.Run(Encrypted(Node(Healthy(), "w1", node => node with { EngineVersion = "26.1.5+dfsg1" }))));
        // A virtual IP that no other service can use needs no IPVS.
        Assert.Empty(Checks.Run(
            Web(Signs(Healthy(), "w1", signs => signs with { LacksIpvs = true }), web => web.TaskTemplate.Networks = [])));
        // skep drains managers for good.
        Assert.Empty(Checks.Run(Node(Healthy(), "m1", node => node with { Labels = new Dictionary<string, string> { [NodeFacts.HostLabel] = "m1", [NodeFacts.DrainedLabel] = "active" } })));
        // A host of a simulated cloud has an address of the loopback.
        Assert.Empty(Checks.Run(Signs(Host(Healthy(), "w1", host => host with { Facts = host.Facts with { Addresses = ["127.60.0.1"] } }), "w1", signs => signs with { Advertised = "127.60.0.1" })));
        // The way to a host may take long without its clock being wrong.
        Assert.Empty(Checks.Run(Signs(Healthy(), "w1", signs => signs with { Clock = new ClockLead(TimeSpan.FromSeconds(-9), TimeSpan.FromSeconds(1)) })));
        // An address behind a translating router is right when the file names it.
        Assert.Empty(Checks.Run(Signs(Host(Healthy(), "w1", host => host with { Spec = host.Spec with { Address = "1.2.3.4" } }), "w1", signs => signs with { Advertised = "1.2.3.4" })));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void A_staged_trouble_is_the_only_one_named(string name)
    {
        var (stage, where, problem, remedy) = Troubles[name];
        var finding = Assert.Single(Checks.Run(stage(Healthy())));
        Assert.Equal(where, finding.Where);
        Assert.Contains(problem, finding.Problem, StringComparison.Ordinal);
        Assert.Contains(remedy, finding.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Hosts_that_reach_no_port_of_each_other_have_their_routes_checked_first()
    {
        var seen = Connected(Healthy(), "w1", "w2", "7946/tcp", null);
        Assert.DoesNotContain("ip route get", Assert.Single(Checks.Run(Connected(seen, "w1", "w2", "4789/udp", 1))).Remedy, StringComparison.Ordinal);
        var findings = Checks.Run(Connected(seen, "w1", "w2", "4789/udp", null));
        Assert.Equal(2, findings.Count(finding => finding.Remedy.Contains("ssh w1 ip route get 10.0.0.", StringComparison.Ordinal)));
    }

    [Fact]
    public void It_shows_every_problem_of_skep_status_without_advising_itself()
    {
        var overview = Sample.Scenes.Make("fire").Overview;
        var findings = Checks.Run(Healthy() with { Overview = overview });
        Assert.Equal(overview.Problems.Select(problem => problem.Text + (problem.Place is null ? "" : $"\n  place: {problem.Place}")),
            findings.Select(finding => finding.Problem));
        Assert.Contains(overview.Problems, problem => problem.Remedy.Has(Skep.View.Health.CommandKind.Doctor));
        Assert.All(findings, finding => Assert.DoesNotMatch("skep doctor|`", finding.Remedy));
        Assert.Empty(Checks.Run(Healthy() with { Overview = Sample.Scenes.Make("healthy").Overview }));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_new_cluster_is_the_last_resort(int gone, bool isProposed)
    {
        List<SshTarget> managers = [.. new[] { "m1", "m2", "m3" }.Select(SshTarget.Parse)];
        var seen = Healthy() with { Cluster = null, Silence = "there is no leader", Managers = managers, Unreachable = managers.Take(gone).ToDictionary(host => host, _ => "it is off"), Silent = managers.Take(gone).ToHashSet() };
        Assert.Equal(isProposed, Checks.Run(seen).Any(finding => finding.Remedy.Contains("--force-new-cluster", StringComparison.Ordinal)));
        // Without the file nobody knows the other managers.
        Assert.DoesNotContain(Checks.Run(new Examination { Now = Now, Silence = "it does not answer" }), finding => finding.Remedy.Contains("--force-new-cluster", StringComparison.Ordinal));
    }

    [Fact]
    public void No_rebalance_is_advised_against_a_rule_or_towards_a_lost_site()
    {
        var seen = Troubles["data in another site, with Skep's managers"].Item1(Healthy());
        var ruled = Web(seen, web => web.Labels = new() { [AffinityRule.DataLabel] = "false" });
        Assert.Empty(Checks.Run(ruled));
        Assert.DoesNotContain(Checks.Run(Node(seen, "w1", node => node with { IsReady = false })), finding => finding.Where == "web");
    }

    [Fact]
    public void A_lost_manager_is_demoted_before_its_removal()
    {
        var cluster = Managers().Node("m3", "reachable", "down");
        Assert.Contains("docker node demote m3 && docker node rm", Diagnose(cluster).Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_manager_is_named_by_its_id_if_another_node_has_its_name()
    {
        var cluster = Managers().Node("m3", "unreachable").Node("m3");
        var finding = Diagnose(cluster);
        Assert.Contains("loses its quorum", finding.Problem, StringComparison.Ordinal);
        Assert.EndsWith($"docker node demote {cluster.Nodes[2].Id}", finding.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_third_manager_is_added_in_the_cluster_file() =>
        Assert.Contains("set 'role: manager' for w1", Diagnose(Managers()).Remedy, StringComparison.Ordinal);

    [Fact]
    public void A_cluster_without_an_active_node_is_a_problem()
    {
        var cluster = new Sample.SampleCluster().Node("m1", "leader", availability: "drain").Service("web", "web:1", 0);
        Assert.Equal("docker node update --availability active m1", Diagnose(cluster).Remedy);
    }

    [Fact]
    public void The_managers_alone_tell_much()
    {
        var seen = Healthy() with { Hosts = [], Connections = [] };
        Assert.Empty(Checks.Run(seen));
        Assert.Contains("which no other host can reach", Assert.Single(Checks.Run(Node(seen, "w1", node => node with { Address = "127.0.0.1" }))).Problem, StringComparison.Ordinal);
    }

    private static Sample.SampleCluster Managers() => new Sample.SampleCluster().Node("m1", "leader").Node("m2", "reachable");

    private static Finding Diagnose(Sample.SampleCluster cluster) =>
        Assert.Single(Checks.Run(Healthy() with { Overview = cluster.Overview }));

    /// <summary>Hosts that begin with m are managers. There are the services web and db, which keeps data, in the network web.</summary>
    private static Examination Healthy()
    {
        string[] names = ["m1", "m2", "m3", "w1", "w2", "w3"];
        var hosts = names.Select(name => new SeenHost(
            new HostSpec(SshTarget.Parse(name), name[0] == 'm' ? HostRole.Manager : HostRole.Worker),
            new HostFacts { Hostname = name, EngineVersion = "28.5.2", SkepVersion = name[0] == 'm' ? Skep.Stacks.SystemImage.Version : null, Engine = new SwarmPart("active", name, false, ""), Skepd = new SwarmPart("active", name, name[0] == 'm', ""), Addresses = [$"10.0.0.{name[1]}"] },
            new HostSigns
            {
                Advertised = $"10.0.0.{name[1]}",
                Device = "eth0",
                Mtu = 1500,
                Thresholds = [128, 512, 1024],
                Clock = new ClockLead(TimeSpan.FromSeconds(-0.2), TimeSpan.FromSeconds(0.3)),
                Sync = TimeSpan.FromMilliseconds(2),
                Busy = 0.1,
                Cores = 2,
                Certificates = [new CertificateLife(Now.AddDays(-60), Now.AddDays(30))],
            })).ToList();
        return new Examination
        {
            Now = Now,
            Hosts = hosts,
            Managers = [.. hosts.Take(3).Select(host => host.Target)],
            Connections = [new Connection(hosts[0], hosts[1], "2377/tcp", TimeSpan.FromMilliseconds(1)), new Connection(hosts[3], hosts[4], "4789/udp", TimeSpan.Zero)],
            Cluster = new ClusterFacts
            {
                Nodes = [.. names.Select(name => new NodeFacts(name, name, name[0] == 'm' ? HostRole.Manager : HostRole.Worker, name[0] == 'm' ? "drain" : "active", true, name[0] == 'm' ? "reachable" : null, name == "m1", new Dictionary<string, string> { [NodeFacts.HostLabel] = name }) { Address = "10.0.0.1", EngineVersion = "28.5.2" })],
                Services =
                [
                    Service("web", [new() { NetworkID = "web" }], []),
                    Service("db", [], [new() { Type = "volume", Source = "db_data" }]),
                ],
                Networks = [Network("ingress", "172.30.0.0/24"), Network("web", "172.30.1.0/24")],
                Tasks = [Task("web", "w1")],
                RootEnd = Now.AddYears(19),
            },
        };
    }

    private static Types.Service Service(string name, List<Types.EndpointVirtualIP> addresses, List<Types.Mount> mounts) => new()
    {
        ID = name,
        Spec = new()
        {
            Name = name,
            TaskTemplate = new() { ContainerSpec = new() { Mounts = mounts }, Networks = [new() { Target = "web" }] },
        },
        Endpoint = new() { VirtualIPs = addresses },
    };

    private static Types.NetworkResource Network(string name, string subnet) =>
        new() { Id = name, Name = name, Ingress = name == "ingress", IPAM = new() { Config = [new() { Subnet = subnet }] } };

    private static Types.Task Task(string service, string node) => new()
    {
        ServiceID = service,
        NodeID = node,
        Status = new() { State = TaskState.Running },
        NetworksAttachments = [new() { Network = new() { ID = "web" } }],
    };

    private static Examination Web(Examination seen, Action<Types.ServiceSpec> change)
    {
        change(seen.Cluster!.Services[0].Spec);
        return seen;
    }

    private static Examination Mount(Examination seen, Types.Mount mount) =>
        Web(seen, web => web.TaskTemplate.ContainerSpec!.Mounts!.Add(mount));

    private static Examination Volume(Examination seen, Dictionary<string, DateTimeOffset> backups) =>
        Cluster(Mount(seen, new() { Type = "volume", Source = "db_data" }), cluster => cluster with
        {
            Backups = backups.ToDictionary(
                backup => backup.Key, backup => new Skep.View.BackupState(backup.Key, "/backups") { Saved = backup.Value }),
        });

    private static Examination Cluster(Examination seen, Func<ClusterFacts, ClusterFacts> change) => seen with { Cluster = change(seen.Cluster!) };

    private static Examination Node(Examination seen, string name, Func<NodeFacts, NodeFacts> change) => Cluster(seen, cluster => cluster with { Nodes = [.. cluster.Nodes.Select(node => node.Id == name ? change(node) : node)] });

    private static Examination Tasks(Examination seen, params Types.Task[] more) =>
        Cluster(seen, cluster => cluster with { Tasks = [.. cluster.Tasks, .. more] });

    private static Examination Encrypted(Examination seen)
    {
        seen.Cluster!.Networks[1].Options = new() { ["encrypted"] = "" };
        return seen;
    }

    private static Examination Host(Examination seen, string name, Func<SeenHost, SeenHost> change) => seen with { Hosts = [.. seen.Hosts.Select(host => host.Name == name ? change(host) : host)] };

    private static Examination Signs(Examination seen, string name, Func<HostSigns, HostSigns> change) => Host(seen, name, host => host with { Signs = change(host.Signs) });

    private static Examination Clock(Examination seen, string name, int seconds) =>
        Signs(seen, name, signs => signs with { Clock = new ClockLead(TimeSpan.FromSeconds(seconds - 0.3), TimeSpan.FromSeconds(seconds + 0.3)) });

    private static Examination Connected(Examination seen, string from, string to, string port, int? milliseconds) =>
        seen with { Connections = [.. seen.Connections.Where(known => known.Port != port), .. seen.Connections.Where(known => known.Port == port && known.Time is null), new Connection(seen.Hosts.First(host => host.Name == from), seen.Hosts.First(host => host.Name == to), port, milliseconds is { } time ? TimeSpan.FromMilliseconds(time) : null)] };

    private static NodeFacts Worker(NodeFacts node) => node with { Role = HostRole.Worker, Availability = "active", Reachability = null };

    private static Func<NodeFacts, NodeFacts> Site(string site) => node => node with { Labels = new Dictionary<string, string> { ["site"] = site } };
}
