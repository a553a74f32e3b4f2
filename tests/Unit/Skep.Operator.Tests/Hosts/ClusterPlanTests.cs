using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Access;
using Skep.Stacks;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed partial class ClusterPlanTests
{
    /// <summary>A file that wants fewer managers than there are.</summary>
    private static readonly ClusterSpec Few = new() { Name = "swarm" };

    private static readonly HostFacts Bare = new() { Hostname = "h", HasDebianPackages = true, Architecture = "x86_64", Addresses = ["10.0.0.1"] };

    [Fact]
    public void Bare_hosts_get_engines_then_skepd_then_a_cluster()
    {
        var spec = Spec("m1", "m2", "m3", "w1");
        var changes = ClusterPlan.Changes(spec, Seen(spec, _ => Bare));
        Assert.Equal(4, changes.Count(change => change is HostChange.InstallEngine));
        Assert.Equal(["m1", "m2", "m3"], changes.OfType<HostChange.InstallSkepd>().Select(change => change.Host.Target.Host));
        Assert.Equal("m1", Assert.Single(changes.OfType<HostChange.Init>()).Host.Target.Host);
        Assert.Equal(["m2", "m3", "w1"], changes.OfType<HostChange.Join>().Select(change => change.Host.Target.Host));
        Assert.Equal(changes.Select(change => change.Phase).Order(), changes.Select(change => change.Phase));
    }

    [Fact]
    public void Nothing_is_planned_if_a_host_cannot_run_what_it_would_get()
    {
        var spec = Spec("m1", "m2", "m3", "w1");
        var old = Bare with { HasOldCpu = HostFacts.Parse(new("old-cpu=true")).HasOldCpu };
        var refusal = Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec, Seen(spec, host => host.Host == "m2" ? old : Bare)));
        Assert.Contains("m2 lacks", refusal.Message, StringComparison.Ordinal);

        var running = Cluster(spec);
        running = running with { Hosts = running.Hosts.ToDictionary(host => host.Key, host => host.Value with { HasOldCpu = true }) };
        Assert.Empty(ClusterPlan.Changes(spec, running));
        Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec with { SkepVersion = "99.0.0" }, running));
    }

    [Fact]
    public void Log_rotation_restarts_only_an_engine_that_nobody_uses()
    {
        var spec = Spec("m1", "m2", "m3", "w1");
        var idle = Bare with { EngineVersion = "26.1.5", Engine = SwarmPart.None with { State = "inactive" }, HasUnboundedLogs = true };
        var changes = ClusterPlan.Changes(spec, Seen(spec, host => idle with { HasContainers = host.Host != "w1" }));
        Assert.Equal("w1", Assert.Single(changes.OfType<HostChange.RotateLogs>()).Host.Target.Host);
        var running = Cluster(spec);
        Assert.Empty(ClusterPlan.Changes(spec, running with
        {
            Hosts = running.Hosts.ToDictionary(host => host.Key, host => host.Value with { HasUnboundedLogs = true }),
        }));
    }

    [Fact]
    public void A_cluster_that_is_as_wanted_needs_no_change()
    {
        var spec = Spec("m1", "m2", "m3", "w1", "w2");
        Assert.Empty(ClusterPlan.Changes(spec, Cluster(spec)));
    }

    [Fact]
    public void Only_a_file_that_says_so_turns_tls_off()
    {
        var spec = Spec("m1");
        var seen = Cluster(spec);
        seen = seen with { Hosts = seen.Hosts.ToDictionary(host => host.Key, host => host.Value with { SkepdTls = "certificate" }) };
        Assert.Contains("would lock its users out", Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec, seen)).Message, StringComparison.Ordinal);
        spec = spec with { ClusterId = "abc" };
        Assert.Contains("'tls: none'", Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec, seen)).Message, StringComparison.Ordinal);
        Assert.IsType<HostChange.Configure>(Assert.Single(ClusterPlan.Changes(spec with { RemovesTls = true }, seen)));
    }

    [Fact]
    public void A_manager_whose_engine_has_left_is_restarted_only_while_the_others_have_a_quorum()
    {
        var spec = Spec("m1", "m2", "m3");
        var (seen, manager) = (Cluster(spec), spec.Hosts[2].Target);
        var hosts = seen.Hosts.ToDictionary();
        hosts[manager] = hosts[manager] with { Engine = SwarmPart.None with { State = "inactive" } };
        var change = Assert.IsType<HostChange.RejoinEngine>(Assert.Single(ClusterPlan.Changes(spec, seen with { Hosts = hosts })));
        Assert.Null(ClusterPlan.Danger(spec, change, seen.Nodes));
        var unreachable = seen.Nodes[1] with { Reachability = "unreachable" };
        Assert.NotNull(ClusterPlan.Danger(spec, change, [seen.Nodes[0], unreachable, seen.Nodes[2]]));
    }

    [Fact]
    public void A_node_whose_engine_is_reconnecting_does_not_join_again()
    {
        var spec = Spec("m1", "w1");
        var (seen, worker) = (Cluster(spec), spec.Hosts[1].Target);
        var hosts = seen.Hosts.ToDictionary();
        hosts[worker] = hosts[worker] with { Engine = SwarmPart.None with { State = "pending" } };
        var change = Assert.Single(ClusterPlan.Changes(spec, seen with { Hosts = hosts }), change => change.Host.Target == worker);
        Assert.Contains("has not reconnected", change.Text, StringComparison.Ordinal);
        Assert.True(change.Phase > Phase.Firewall, "the mesh and the firewall are repaired first");
        Assert.Contains(ClusterPlan.Changes(spec, seen with { Hosts = hosts, Nodes = [seen.Nodes[0]] }),
            change => change.Text.Contains("docker swarm leave --force", StringComparison.Ordinal));
    }

    [Fact]
    public void The_file_of_an_adopted_cluster_must_not_say_stock()
    {
        var spec = Spec("m1") with { ClusterId = "abc" };
        var seen = Cluster(spec) with { Nodes = [], ClusterId = null };
        var refusal = Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec with { HasStockManagers = true }, seen));
        Assert.Contains("Remove \"stock: true\"", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Managers_are_drained_when_there_are_enough_workers()
    {
        var spec = Spec("m1", "w1");
        var change = Assert.IsType<HostChange.UpdateNode>(Assert.Single(ClusterPlan.Changes(spec, Cluster(spec))));
        Assert.Equal(("m1", "drain"), (change.Host.Target.Host, change.Availability));
    }

    [Fact]
    public void A_manager_that_a_service_needs_takes_tasks()
    {
        var spec = Spec("m1", "w1");
        var seen = Cluster(spec);
        seen = seen with { Nodes = [seen.Nodes[0] with { IsNeeded = true }, seen.Nodes[1]] };
        Assert.Empty(ClusterPlan.Changes(spec, seen));
        Assert.Equal("active", Assert.IsType<HostChange.UpdateNode>(Assert.Single(ClusterPlan.Changes(spec, Drained(seen, "m1", "active")))).Availability);
        Assert.Empty(ClusterPlan.Changes(spec, Drained(seen, "m1", former: null)));
    }

    [Fact]
    public void Workers_of_a_namespace_do_not_count_as_enough()
    {
        var spec = Spec("m1", "w1");
        var seen = Cluster(spec);
        seen = seen with { Nodes = [.. seen.Nodes.Select(node => node.Role == HostRole.Manager ? node : node with { Labels = new Dictionary<string, string>(node.Labels) { ["skep.namespace"] = "a" } })] };
        Assert.Empty(ClusterPlan.Changes(spec, seen));
    }

    [Fact]
    public void What_skep_drained_is_used_again_and_what_others_drained_is_not()
    {
        var spec = Spec("m1", "w1", "w2");
        HostChange.UpdateNode? Back(string name, ClusterSpec wanted, string? former) => ClusterPlan.Changes(wanted, Drained(Cluster(spec), name, former)).OfType<HostChange.UpdateNode>().SingleOrDefault(change => change.Host.Target.Host == name);
        // A run that was cut off left its note.
        Assert.Equal("pause", Back("w1", spec, "pause")!.Availability);
        Assert.Null(Back("w1", spec, "pause")!.Labels[NodeFacts.DrainedLabel]);
        Assert.Null(Back("w1", spec, former: null));
        // A manager is drained as long as there are enough workers for it.
        Assert.Null(Back("m1", spec, "active"));
        spec = Spec("m1", "m2", "m3", "w1");
        Assert.Equal("active", Back("m1", spec, "active")!.Availability);
        Assert.Null(Back("m1", spec, former: null));
    }

    [Fact]
    public void The_maintenance_label_of_an_interrupted_run_is_removed_from_a_manager_that_stays_drained()
    {
        var spec = Spec("m1", "w1", "w2");
        var seen = Drained(Cluster(spec), "m1", "active");
        var labels = new Dictionary<string, string>(seen.Nodes[0].Labels) { [Docker.SpareManagers.MaintenanceLabel] = "true" };
        seen = seen with { Nodes = [seen.Nodes[0] with { Labels = labels }, .. seen.Nodes.Skip(1)] };

        var update = Assert.IsType<HostChange.UpdateNode>(Assert.Single(ClusterPlan.Changes(spec, seen)));
        Assert.Equal(new(Docker.SpareManagers.MaintenanceLabel, null), Assert.Single(update.Labels));
        Assert.Equal((null, "end the interrupted maintenance"), (update.Availability, update.Text));
    }

    [Fact]
    public void Workers_that_have_not_joined_do_not_count_as_enough()
    {
        var spec = Spec("m1", "w1");
        var seen = Cluster(spec);
        seen = seen with { Nodes = [seen.Nodes[0]], Hosts = seen.Hosts.Where(host => host.Key.Host == "m1").ToDictionary() };
        Assert.Empty(ClusterPlan.Changes(spec, seen));
    }

    [Theory]
    [InlineData("20.10.24+dfsg1", "20.10", true)]
    [InlineData("20.10.24+dfsg1", "20.1", false)]
    [InlineData("26.1.5", "26", true)]
    [InlineData("26.1.5", "2", false)]
    [InlineData("26.1.5+dfsg1", "26.1.5", true)]
    [InlineData("26.1.50", "26.1.5", false)]
    public void A_version_may_be_named_by_its_beginning(string version, string wanted, bool isSame) => Assert.Equal(isSame, Versions.Fits(version, wanted));

    [Theory]
    [InlineData("20.10.24+dfsg1", "27", false)]
    [InlineData("26.1.5", "26", false)]
    [InlineData("26.1.5", "26.1.2", true)]
    [InlineData("26.1.5", "25", true)]
    public void An_older_version_is_asked_for(string from, string to, bool isBack)
    {
        var spec = Spec("m1");
        Assert.Equal(isBack, ClusterPlan.IsLoss(spec, new HostChange.UpgradeEngine(spec.Hosts[0], Node("m1", HostRole.Manager), from, to)));
    }

    [Fact]
    public void A_host_is_let_go_only_when_those_that_may_replace_it_have_joined()
    {
        var before = Spec("m1", "w1", "w2");
        var seen = Cluster(before);
        // w2 is misspelt, so that "w22" never answers.
        var after = Spec("m1", "w1", "w22");
        Assert.Empty(ClusterPlan.Changes(after, seen).OfType<HostChange.Remove>());
        Assert.Equal("w2", Assert.Single(ClusterPlan.Waiting(after, seen)).Host.Target.Host);
        // Who names the host means it.
        var scope = new HashSet<SshTarget> { SshTarget.Parse("w2") };
        Assert.Single(ClusterPlan.Changes(after, seen, scope).OfType<HostChange.Remove>());
        var joined = seen with
        {
            Nodes = [.. seen.Nodes, Node("w22", HostRole.Worker)],
            Hosts = new Dictionary<SshTarget, HostFacts>(seen.Hosts) { [SshTarget.Parse("w22")] = Bare with { EngineVersion = "20.10.24", Engine = new SwarmPart("active", "w22", false, "") } },
        };
        Assert.Equal("w2", Assert.Single(ClusterPlan.Changes(after, joined).OfType<HostChange.Remove>()).Host.Target.Host);
        Assert.Empty(ClusterPlan.Waiting(after, joined));
    }

    [Fact]
    public void Who_removes_or_demotes_is_asked_and_a_file_without_a_manager_is_refused()
    {
        var before = Spec("m1", "m2", "m3", "w1");
        var seen = Cluster(before);
        var lost = before with { Hosts = [.. before.Hosts.Select(host => host with { Role = HostRole.Worker })] };
        Assert.Contains("role: manager", Assert.Throws<CommandException>(() => ClusterPlan.Changes(lost, seen)).Message, StringComparison.Ordinal);
        var two = before with { Hosts = [before.Hosts[0], before.Hosts[1] with { Role = HostRole.Worker }] };
        Assert.Equal(["m2", "w1", "m3"], Losses(two, seen));
        Assert.Empty(Losses(before, seen));
        // The former node of a host that joined anew is only a name.
        var former = Node("w1", HostRole.Worker) with { Id = "former", IsReady = false };
        Assert.Empty(Losses(before, seen with { Nodes = [former, .. seen.Nodes] }));

        static IEnumerable<string> Losses(ClusterSpec spec, Observation seen) => ClusterPlan.Changes(spec, seen).Where(change => ClusterPlan.IsLoss(spec, change)).Select(change => change.Host.Target.Host);
    }

    [Fact]
    public void One_machine_under_two_names_is_refused()
    {
        var spec = Spec("m1", "m2");
        HostFacts Facts(SshTarget host, string boot) => Bare with { BootId = boot };
        Assert.Contains("m1 and m2 are the same machine", Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec, Seen(spec, host => Facts(host, "x")))).Message, StringComparison.Ordinal);
        // Copies of one image, as it happens behind address translation.
        Assert.NotEmpty(ClusterPlan.Changes(spec, Seen(spec, host => Facts(host, host.Host))));
    }

    [Fact]
    public void No_second_cluster_is_made_while_the_first_one_cannot_be_reached()
    {
        var spec = Spec("m1", "m2") with { ClusterId = "abc" };
        Assert.Contains("abc", Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec, Seen(spec, _ => Bare))).Message);
        var locked = Spec("m1", "m2");
        var seen = Seen(locked, host => host.Host == "m2" ? Bare with { Skepd = new SwarmPart("locked", "", false, "") } : Bare);
        Assert.Contains("m2", Assert.Throws<CommandException>(() => ClusterPlan.Changes(locked, seen)).Message);
    }

    [Fact]
    public void A_swarm_that_was_given_back_to_its_engines_is_named_as_such()
    {
        var spec = Spec("m1", "m2") with { ClusterId = "abc" };
        var seen = Seen(spec, _ => Bare with { EngineVersion = "28.5.2", SkepVersion = "0.2.0", Engine = new SwarmPart("active", "n", true, "abc") });
        Assert.Contains("skep cluster adopt --all m1 m2", Assert.Throws<CommandException>(() => ClusterPlan.Changes(spec, seen)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_engine_of_another_swarm_is_left_alone()
    {
        var spec = Spec("m1", "w1", "w2", "w3");
        var seen = Cluster(spec);
        seen = seen with { Hosts = seen.Hosts.ToDictionary(host => host.Key, host => host.Key.Host == "w1" ? host.Value with { Engine = new SwarmPart("active", "stranger", false, "") } : host.Value) };
        Assert.Equal("w1", Assert.Single(ClusterPlan.Changes(spec, seen).OfType<HostChange.Stuck>()).Host.Target.Host);
    }

    [Fact]
    public void Only_nodes_of_hosts_that_once_stood_in_the_file_are_removed()
    {
        var before = Spec("m1", "w1", "w2");
        var seen = Cluster(before);
        seen = seen with { Nodes = [.. seen.Nodes, Node("by hand", HostRole.Worker) with { Labels = new Dictionary<string, string>() }] };
        var after = before with { Hosts = [.. before.Hosts.Take(2)] };
        Assert.Equal("w2", Assert.Single(ClusterPlan.Changes(after, seen).OfType<HostChange.Remove>()).Host.Target.Host);
        Assert.Empty(ClusterPlan.Changes(after, seen, new HashSet<SshTarget> { after.Hosts[1].Target }));
    }

    [Fact]
    public void The_former_node_of_a_host_that_joined_anew_is_removed()
    {
        var spec = Spec("m1", "w1", "w2");
        var seen = Cluster(spec);
        var former = Node("w1", HostRole.Worker) with { Id = "former", IsReady = false };
        Assert.Equal("former", Assert.Single(ClusterPlan.Changes(spec, seen with { Nodes = [former, .. seen.Nodes] }).OfType<HostChange.Remove>()).Node.Id);
        // Which one is the host's, only the host can tell.
        Assert.Empty(ClusterPlan.Changes(spec, seen with { Nodes = [former, .. seen.Nodes], Hosts = seen.Hosts.Where(host => host.Key.Host != "w1").ToDictionary() }).OfType<HostChange.Remove>());
    }

    [Fact]
    public void Workers_are_removed_together_and_managers_one_by_one()
    {
        var before = Spec("m1", "m2", "m3", "m4", "w1", "w2");
        var removals = ClusterPlan.Changes(before with { Hosts = [.. before.Hosts.Take(3)] }, Cluster(before)).OfType<HostChange.Remove>();
        Assert.Equal([("w1", false), ("w2", false), ("m4", true)], removals.Select(removal => (removal.Host.Target.Host, removal.IsAlone)));
    }

    [Fact]
    public void A_changed_role_and_new_versions_are_changes()
    {
        var spec = Spec("m1", "m2", "m3", "w1", "w2");
        var seen = Cluster(spec);
        var wanted = spec with { SkepVersion = "0.2.0", EngineVersion = "26.1", Hosts = [.. spec.Hosts.Select(host => host.Target.Host == "w1" ? host with { Role = HostRole.Manager } : host)] };
        var changes = ClusterPlan.Changes(wanted, seen);
        Assert.Equal("w1", Assert.Single(changes.OfType<HostChange.ChangeRole>()).Host.Target.Host);
        Assert.Equal(3, changes.OfType<HostChange.UpgradeSkepd>().Count());
        Assert.Equal(5, changes.OfType<HostChange.UpgradeEngine>().Count());
    }

    [Theory]
    [InlineData(3, 3, null)]
    [InlineData(3, 2, "only 1 of 3 managers")]
    [InlineData(5, 4, null)]
    [InlineData(5, 3, "only 2 of 5 managers")]
    [InlineData(2, 2, null)]
    [InlineData(1, 1, "it is the last manager")]
    public void A_manager_goes_only_when_the_others_keep_the_quorum(int managers, int reachable, string? danger)
    {
        var nodes = Enumerable.Range(1, managers).Select(number => Node($"m{number}", HostRole.Manager) with { Reachability = number <= reachable ? "reachable" : "unreachable" }).ToList();
        var demotion = new HostChange.ChangeRole(new HostSpec(SshTarget.Parse("m1"), HostRole.Worker), nodes[0]);
        Assert.StartsWith(danger ?? "", ClusterPlan.Danger(Few, demotion, nodes) ?? "", StringComparison.Ordinal);
        Assert.Equal(danger is null, ClusterPlan.Danger(Few, demotion, nodes) is null);
        // The one that is lost already may always go.
        if (reachable == managers - 1 && managers > 2)
            Assert.Null(ClusterPlan.Danger(Few, new HostChange.ChangeRole(new HostSpec(SshTarget.Parse($"m{managers}"), HostRole.Worker), nodes[^1]), nodes));
    }

    [Fact]
    public void Nobody_is_demoted_before_another_has_taken_its_place()
    {
        var seen = Cluster(Spec("m1", "m2", "m3"));
        var demotion = new HostChange.ChangeRole(new HostSpec(SshTarget.Parse("m1"), HostRole.Worker), seen.Nodes[0]);
        Assert.Contains("first", ClusterPlan.Danger(Spec("m2", "m3", "m4"), demotion, seen.Nodes));
        Assert.Null(ClusterPlan.Danger(Spec("m2", "m3"), demotion, seen.Nodes));
    }

    [Fact]
    public void Large_clusters_need_more_neighbours()
    {
        var spec = Spec([.. Enumerable.Range(1, 100).Select(number => $"m{number}")]);
        var seen = Seen(spec, _ => Bare with { NeighbourLimit = 1024 });
        Assert.All(ClusterPlan.Changes(spec, seen).OfType<HostChange.RaiseNeighbourLimit>(), change => Assert.Equal(2048, change.Limit));
        Assert.Empty(ClusterPlan.Changes(spec, Seen(spec, _ => Bare)).OfType<HostChange.RaiseNeighbourLimit>());
    }

    [Fact]
    public void Hosts_get_the_system_image_of_their_architecture_once()
    {
        var image = new SystemImage([new("a.tar", "1.0.0-new", "amd64"), new("b.tar", "1.0.0-new", "arm64")]);
        var spec = Spec("m1", "w1", "w2", "w3") with { SystemImage = image };
        var seen = Seen(spec, host => host.Host switch
        {
            "m1" => Bare with { SystemImages = ["0.9.0-old"] },
            "w1" => Bare with { SystemImages = HostFacts.Parse(new("system-images=none")).SystemImages, Architecture = "aarch64" },
            "w2" => Bare with { SystemImages = HostFacts.Parse(new("system-images=0.9.0-old 1.0.0-new ")).SystemImages },
            _ => Bare with { SystemImages = [], Architecture = "riscv64" },
        });
        var installs = ClusterPlan.Changes(spec, seen).OfType<HostChange.InstallSystemImage>();
        Assert.Equal([("m1", "a.tar"), ("w1", "b.tar")], installs.Select(install => (install.Host.Target.Host, install.Archive.Path)));
    }

    [Fact]
    public void In_a_large_cluster_only_managers_get_the_system_image_over_ssh()
    {
        var spec = Spec(["m1", .. Enumerable.Range(1, 64).Select(number => $"w{number}")]) with
        {
            SystemImage = new([new("a.tar", "1.0.0-new", "amd64")]),
        };
        var changes = ClusterPlan.Changes(spec, Seen(spec, _ => Bare with { SystemImages = [] }));
        Assert.Equal("m1", Assert.Single(changes.OfType<HostChange.InstallSystemImage>()).Host.Target.Host);
    }

    [Fact]
    public void A_host_says_what_it_is_in_lines()
    {
        var facts = HostFacts.Parse(new("""
            system=Debian GNU/Linux 12 (bookworm)
            hostname=m1
            architecture=x86_64
            packages=deb
            engine=20.10.24+dfsg1
            member=active 7xk8 false 
            skepd=0.1.0
            manager=active 7xk8 true abc
            addresses=10.0.0.1 192.168.1.1 
            neighbours=
            """));
        Assert.Equal(("m1", "20.10.24+dfsg1", "0.1.0"), (facts.Hostname, facts.EngineVersion, facts.SkepVersion));
        Assert.Equal((new SwarmPart("active", "7xk8", false, ""), new SwarmPart("active", "7xk8", true, "abc")), (facts.Engine, facts.Skepd));
        Assert.Equal(["10.0.0.1", "192.168.1.1"], facts.Addresses);
        Assert.Null(facts.NeighbourLimit);
        Assert.Equal("inactive", HostFacts.Parse(new("member=inactive  false ")).Engine.State);
        // Just promoted: it does not know its cluster yet.
        Assert.False(HostFacts.Parse(new("manager=active 7xk8 true ")).Skepd.IsManager);
    }

    [Fact]
    public void Machines_go_only_when_their_group_became_smaller_or_they_are_gone()
    {
        var spec = Spec("m1");
        var seen = Cluster(spec);
        NodeFacts Machine(string name) => Node(name, HostRole.Worker) with { Labels = new Dictionary<string, string> { [NodeFacts.HostLabel] = name, [NodeFacts.MachineLabel] = name } };
        seen = seen with { Nodes = [.. seen.Nodes, Machine("hidden"), Machine("surplus"), Machine("gone") with { IsReady = false }] };
        var removals = ClusterPlan.Changes(spec with { Surplus = new HashSet<string> { "surplus" } }, seen).OfType<HostChange.Remove>();
        Assert.Equal(["surplus", "gone"], removals.Select(removal => removal.Node.Id));
    }

    [Fact]
    public void Engines_serve_TLS_only_where_no_skepd_does()
    {
        var spec = Spec("m1", "m2", "m3", "w1", "w2") with { Tls = TlsPlaces.All, Access = new HostAccess("CA", "KEY", "PEOPLE", DateTimeOffset.UnixEpoch) };
        Assert.Equal(["w1", "w2"], ClusterPlan.Changes(spec, Cluster(spec)).OfType<HostChange.ChangeEngineTls>().Select(change => change.Host.Target.Host));
        // A worker that becomes a manager gives the port up before skepd takes it.
        var before = Cluster(spec);
        var seen = before with { Hosts = before.Hosts.ToDictionary(host => host.Key, host => host.Key.Host[0] == 'w' ? host.Value with { EngineTls = "mark" } : host.Value) };
        var promoted = spec with { Hosts = [.. spec.Hosts.Select(host => host.Target.Host == "w1" ? host with { Role = HostRole.Manager } : host)] };
        var change = ClusterPlan.Changes(promoted, seen).OfType<HostChange.ChangeEngineTls>().First();
        Assert.Equal(("w1", false, Phase.Engine), (change.Host.Target.Host, change.IsServed, change.Phase));
    }

    [Fact]
    public void Engines_of_managers_start_first_when_no_manager_answers()
    {
        var spec = Spec("m1", "w1") with { ClusterId = "abc" };
        var seen = Seen(spec, _ => Bare with { EngineVersion = "stopped", SkepVersion = "0.1.0" });
        Assert.Equal("m1", Assert.IsType<HostChange.StartEngine>(Assert.Single(ClusterPlan.Changes(spec, seen))).Host.Target.Host);
    }

    [Theory]
    [InlineData("")]
    [InlineData("""{"log-level":"warn"}""")]
    public void An_engines_own_settings_stay(string present)
    {
        var served = HostWork.EngineSettings(present, isServed: true);
        Assert.Contains("\"tlsverify\": true", served);
        Assert.Equal(present.Length > 0, served.Contains("log-level", StringComparison.Ordinal));
        Assert.DoesNotContain("tls", HostWork.EngineSettings(served, isServed: false));
    }

    [Fact]
    public void Settings_become_skepds_file()
    {
        var text = ClusterPlan.SettingsText(new Dictionary<string, string> { ["tlsverify"] = "true", ["hosts"] = "unix:///run/skep.sock, tcp://0.0.0.0:2376" });
        Assert.Equal("""{"hosts":["unix:///run/skep.sock","tcp://0.0.0.0:2376"],"tlsverify":true}""", text.Replace("\n", "", StringComparison.Ordinal).Replace(" ", "", StringComparison.Ordinal));
    }

    private static Observation Drained(Observation seen, string name, string? former) => seen with
    {
        Nodes = [.. seen.Nodes.Select(node => node.Id != name ? node : node with { Availability = "drain", Labels = former is null ? node.Labels : new Dictionary<string, string>(node.Labels) { [NodeFacts.DrainedLabel] = former } })],
    };

    /// <summary>Hosts that begin with m are managers.</summary>
    private static ClusterSpec Spec(params string[] hosts) =>
        new() { Name = "swarm", Hosts = [.. hosts.Select(host => new HostSpec(SshTarget.Parse(host), host[0] == 'm' ? HostRole.Manager : HostRole.Worker))] };

    private static Observation Seen(ClusterSpec spec, Func<SshTarget, HostFacts> facts) => new(spec.Hosts.ToDictionary(host => host.Target, host => facts(host.Target)), [], null);

    /// <summary>All hosts are in one cluster already.</summary>
    private static Observation Cluster(ClusterSpec spec) => new(
        spec.Hosts.ToDictionary(host => host.Target, host => Bare with
        {
            EngineVersion = "20.10.24",
            SkepVersion = host.Role == HostRole.Manager ? "0.1.0" : null,
            Engine = new SwarmPart("active", host.Target.Host, false, ""),
            Skepd = host.Role == HostRole.Manager ? new SwarmPart("active", host.Target.Host, true, "abc") : SwarmPart.None,
        }),
        [.. spec.Hosts.Select(host => Node(host.Target.Host, host.Role))],
        "abc");

    private static NodeFacts Node(string name, HostRole role) =>
        new(name, name, role, "active", true, role == HostRole.Manager ? "reachable" : null, name == "m1", new Dictionary<string, string> { [NodeFacts.HostLabel] = name });
}
