using Skep.Docker;
using Skep.Docker.Access;
using Skep.Routes;
using Skep.Sample;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>Each fault is staged on a healthy cluster, and is the one problem of the verdict.</summary>
public sealed class HealthReportTests
{
    private static readonly DateTimeOffset s_now = SampleCluster.Morning;
    private static readonly DateTimeOffset s_since = s_now.AddMinutes(-1);
    private static readonly RequestFailure s_errors = new("shop_web", new(10, 10, 0), s_since);

    /// <summary>What is staged; the applications that it harms; what is said of it; what helps.</summary>
    private static readonly Dictionary<string, (Action<SampleCluster> Stage, string Applications, string Text, string Command)> s_faults = new()
    {
        ["a wrong port"] = (cluster => Report(Updated(cluster, "shop_web"), new(1, [Refused("shop_web", 8000)]) { Requests = [s_errors] }),
            "shop", "connection refused on port 8000", "0.0.0.0:8000"),
        ["a wrong port that a new proxy finds"] = (
            cluster => Report(cluster.Restarted(EdgeNames.Edge, s_since), new(1, [Refused("shop_web", 8000)])),
            "shop", "connection refused on port 8000", "0.0.0.0:8000"),
        ["a listener that has died"] = (cluster => Report(cluster, new(1, [Refused("shop_web", 8000)])),
            "shop", "connection refused on port 8000", "stopped listening: `skep restart -p shop shop_web`"),
        ["a closed published port"] = (
            cluster => Report(cluster.Change("shop_db", db => db with { Ports = [PublishedPort.Parse("host:15432->5432/tcp")] }),
                new(1, []) { Ports = [Refused("shop_db", 15432) with { Nodes = [TaskOf(cluster, "shop_db").NodeId] }] }),
            "shop", "Port 15432 of shop_db on h", "`skep restart -p shop shop_db`"),
        ["one failing replica"] = (
            cluster => Report(cluster, new(1, []) { Requests = [new("shop_web", new(10, 4, 0), s_since) { Traits = new(500, TaskOf(cluster, "shop_web").Id) }] }),
            "shop", "failed with status 500. All of those went to shop_web.", "`skep restart -p shop shop_web`"),
        ["an allow list that refuses its visitors"] = (
            cluster => Report(cluster, new(1, []) { Requests = [new("shop_web", new(10, 0, 0, 10), s_since) { Traits = new(403, FailureTraits.Edge) }] }),
            "shop", "got status 403, for pages that worked before. The proxy gave that response itself.", "allow list"),
        ["a stopped worker"] = (cluster => cluster.Change("shop_db", db => db with { Running = 0, Wanted = 0 }),
            "shop", "shop_db is scaled to 0, though release 3 needs it", "`docker service scale shop_db=1`"),
        ["an interrupted rollback with data"] = (cluster => RollingBack(cluster, "shop_db"),
            "shop", "shop_db is stopped until a rollback with data", "`skep rollback shop --to 2 --with-data --snapshot 4f1c`"),
        ["an interrupted rollback of a routed service"] = (cluster => RollingBack(cluster, "shop_web"),
            "shop", "shop_web is stopped until a rollback with data", "`skep rollback shop --to 2 --with-data --snapshot 4f1c`"),
        ["a certificate that clients reject"] = (
            cluster => Report(cluster, new(1, []) { Requests = [new("shop_web", new(9, 0, 0, 9), s_since) { Traits = new(FailureTraits.FailedHandshake, "edge") }] }),
            "shop", "the last 9 TLS handshakes failed", "intermediate certificates"),
        ["a removed registry"] = (cluster => cluster.Change("shop_web", web => web with { Image = $"{BuiltInRegistry.Address}/shop/web:1" }),
            "", "no other node can pull the images of shop_web", "`skep image up`"),
        ["a stopped registry"] = (cluster => cluster.Service("skep-images_store", "skep:3", 0, stack: BuiltInRegistry.Stack),
            "", "skep-images_store is scaled to 0", "`docker service scale skep-images_store=1`"),
        ["errors"] = (cluster => Report(cluster, new(1, []) { Requests = [s_errors] }), "shop", "10 of the last 10 requests failed", "`skep logs --tail 20 shop`"),
        ["errors since an update"] = (
            cluster => Report(Updated(cluster, "shop_web"), new(1, []) { Requests = [s_errors] }),
            "shop", "5xx", "last update, `skep rollback shop --to 3`"),
        ["errors since an update of the database"] = (
            cluster => Report(cluster.Change("shop_db", db => db with { UpdatedAt = s_since, Update = "completed" }), new(1, []) { Requests = [s_errors] }),
            "shop", "5xx", "the update of shop_db, `skep rollback shop --to 3`"),
        ["one replica that fails first after an update of the database"] = (
            cluster => Report(cluster.Change("shop_db", db => db with { UpdatedAt = s_since, Update = "completed" }),
                new(1, []) { Requests = [new("shop_web", new(10, 4, 0), s_since) { Traits = new(500, TaskOf(cluster, "shop_web").Id) }] }),
            "shop", "All of those went to", "the update of shop_db, `skep rollback shop --to 3`"),
        ["a server that hangs"] = (cluster => Report(cluster, new(1, []) { Requests = [s_errors with { Counts = new(10, 0, 10) }] }),
            "shop", "got no response", "`skep restart -p shop`"),
        ["lost pages"] = (cluster => Report(cluster, new(1, []) { Requests = [s_errors with { Counts = new(10, 0, 0, 9) }] }),
            "shop", "9 of the last 10 requests got a 4xx status", "`skep logs --tail 20 shop`"),
        ["a route that another service has too"] = (
            cluster => cluster.Service("copy", "shop:1", 1).Route("copy", "shop.example.com"),
            "shop", "shop_web gets no requests for https://shop.example.com, because copy has the same route", "another hostname"),
        ["an MTU black hole"] = (
            cluster => Report(cluster, new(1, [])
            {
                Requests = [s_errors with { Counts = new(10, 0, 10) }],
                Links = [Link(cluster, 0, 2, LinkFailure.Mtu), Link(cluster, 2, 1, LinkFailure.Mtu), Link(cluster, 1, 2, LinkFailure.Silent)],
            }),
            "shop", "Large packets are lost between containers on h3 and those on h1, h2", "`skep doctor`"),
        ["a database that has exited, and is not restarted"] = (
            cluster => Report(cluster.Change("shop_db", db => db with { Mode = "replicated-job", Running = 0, Wanted = 0 })
                .ChangeTasks("shop_db", task => task with { State = TaskState.Complete, Since = s_since }),
            new(1, []) { Requests = [s_errors] }),
            "shop", "It began when shop_db exited on h", "`skep logs --tail 20 shop`"),
        ["a stopped database"] = (
            cluster => Report(cluster.Change("shop_db", db => db with { Running = 0, Wanted = 0 }), new(1, []) { Requests = [s_errors] }),
            "shop", "shop_db is scaled to 0, and requests to shop_web fail", "`docker service scale shop_db=1`"),
        ["a blocked overlay"] = (
            cluster => Report(cluster, new(1, [new("blog_web", 8000, "connection_timeout", s_since)])
            {
                Requests = [s_errors],
                Links = [Link(cluster, 0, 1, LinkFailure.Overlay), Link(cluster, 0, 2, LinkFailure.Overlay)],
            }),
            "blog shop", "Containers on h1 cannot reach those on h2, h3", "`skep doctor`"),
        ["a frozen proxy"] = (cluster => Report(cluster, new(1, []) { Links = [Link(cluster, 0, 2, LinkFailure.Silent), Link(cluster, 1, 2, "80")] }),
            "", "The proxy on h3 does not answer", "on h3, `docker rm --force "),
        ["no IP forwarding"] = (
            cluster => Report(cluster, new(1, []) { Links = [Link(cluster, 1, 2, LinkFailure.Outbound), Link(cluster, 0, 1, "80"), Link(cluster, 2, 1, "80")] }),
            "", "h2 does not forward connections", "on h2, `sysctl net.ipv4.ip_forward`"),
        ["blocked gossip"] = (
            cluster => Report(cluster, new(1, []) { Requests = [s_errors], Links = [Link(cluster, 1, 0, "7946"), Link(cluster, 2, 0, "7946")] }),
            "shop", "Port 7946 is blocked between h1 and h2, h3", "`skep doctor`"),
        ["no proxy"] = (cluster => cluster.Change(EdgeNames.Edge, _ => null), "billing blog git shop", "reverse proxy is not running", "`skep edge up`"),
        ["a silent controller"] = (cluster => cluster.Probes = new(1, []) { At = s_since },
            "", "does not report", "--force skep-edge_control"),
        ["a removed service"] = (cluster => cluster.Change("billing_api", _ => null), "billing", "billing_api was removed", "`skep rollback billing --to 1`"),
        ["a removed route"] = (cluster => cluster.Change("shop_web", web => web with { Labels = new Dictionary<string, string>() }),
            "shop", "shop.example.com has no route any more", "`skep rollback shop --to 3`"),
        ["a removed schedule"] = (
            cluster => cluster.Job("blog_feed", "blog").Release("blog", 0).Change("blog_feed", job => job with { Labels = new Dictionary<string, string>() }),
            "blog", "blog_feed is not scheduled any more", "`skep rollback blog --to "),
        ["a port that is no longer published"] = (cluster => cluster.Release("shop", 1, more: ("ports", "shop_db:15432")),
            "shop", "port 15432 of shop_db is not published any more", "`skep rollback shop --to 4`"),
        ["a removed mount"] = (cluster => cluster.Release("billing", 1, more: ("volumes", "billing_api")),
            "billing", "billing_api has no volume any more", "`skep rollback billing --to 2`"),
        ["a removed backup schedule"] = (cluster => cluster.Release("billing", 1, more: ("backups", "billing_api")),
            "billing", "billing_api is not backed up any more", "`skep rollback billing --to 2`"),
        ["a proxy without its port"] = (cluster =>
            cluster.Change(EdgeNames.Edge, edge => edge with { Ports = [PublishedPort.Parse("host:80->8080/tcp")] }),
            "billing blog git shop", "no longer publishes port 443", "`skep edge up`"),
        ["a proxy without its network"] = (
            cluster => Report(cluster, new(1, [.. cluster.Services.Select(service => new ProbeFailure(service.Name, 8000, ProbeFailure.NoTasks, s_since))])),
            "billing blog git shop", "cannot reach the tasks of any route", "`skep edge up`"),
        ["packet loss"] = (
            cluster => Report(cluster, new(1, [])
            {
                Requests = [s_errors with { Counts = new(10, 0, 4) }],
                Links = [Link(cluster, 0, 2, LinkFailure.Loss), Link(cluster, 2, 1, LinkFailure.Loss), Link(cluster, 1, 2, LinkFailure.Silent)],
            }),
            "shop", "Packets between h3 and h1, h2 are lost", "on h3, `ip -s link`"),
        ["errors since a change of another application"] = (
            cluster => Report(Updated(cluster, "billing_api"), new(1, []) { Requests = [s_errors] }),
            "shop", "5xx", "It began when billing_api was changed: `skep history billing_api`"),
        ["a lost route"] = (
            cluster => Report(Updated(cluster, "shop_web"), new(1, []) { Requests = [new("shop_web", new(9, 0, 0, 9), s_since) { Traits = new(404, "edge") }] }),
            "shop", "status 404", "`skep rollback shop --to 3`; otherwise, unless this is intended, correct the hostname"),
        ["a storage that refuses all backups"] = (
            cluster => cluster.Volume("billing_api", "billing_data", 1, failure: "/billing_data/config: 401 Unauthorized after 12 ms")
                .Volume("shop_web", "shop_files", 1, failure: "/shop_files/config: 401 Unauthorized after 9 ms"),
            "billing shop", "The same cause affects shop_files.",
            "enable-backups --to STORAGE --key-file FILE`. Then retry with `skep volume backup billing_data`, `skep volume backup shop_files`"),
        ["an unreachable CA"] = (cluster => cluster.FailedOrder("shop.example.com", "connection refused").FailedOrder("blog.example.com", "connection refused"),
            "blog shop", "The same cause affects shop.example.com.", "order blog.example.com`, `skep edge certificate order shop.example.com`"),
        ["a mistyped hostname"] = (
            cluster => Report(cluster.Route("shop_web", "shpo.example.com").Release("shop", 1),
                new(1, []) { Requests = [new("shop_web", new(9, 0, 0, 9), s_since) { Traits = new(404, "edge") }] }),
            "shop", "status 404", "(release 3 had shop.example.com)"),
        ["a lock of another restic"] = (
            cluster => cluster.Volume("billing_api", "billing_data", 1, failure: "repository is already locked exclusively by PID 403"),
            "billing", "already locked", "`restic unlock --remove-all`"),
        ["a route that a deployment has dropped"] = (
            cluster => Report(cluster.Change("shop_web", web => web with { Labels = new Dictionary<string, string>() }).Release("shop", 1),
                new(1, []) { Requests = [new("shop_web", new(9, 0, 0, 9), s_since) { Traits = new(404, "edge") }] }),
            "shop", "status 404", "(release 3 had shop.example.com)"),
        ["one proxy without DNS"] = (
            cluster => Report(cluster, new(1, [.. cluster.Services.Select(service =>
                new ProbeFailure(service.Name, 8000, ProbeFailure.NoTasks, s_since) { Nodes = [cluster.Nodes[1].Id] })])),
            "billing blog git shop", "The reverse proxy on h2 cannot reach the tasks", "`docker service update --force skep-edge_edge`"),
        ["a worker that has lost its address"] = (
            cluster => Report(cluster, new(1, []) { Links = [Link(cluster, 0, 2, LinkFailure.Outbound), Link(cluster, 1, 2, LinkFailure.Outbound)] }),
            "", "h3 accepts no connections from h1, h2 at its address", "on h3, `ip address`"),
        ["a run that its engine does not start"] = (
            cluster => cluster.Job("blog_feed", "blog", odd: [("preparing", "", 2)]), "blog", "is stuck on h", "`systemctl restart containerd docker`"),
        ["a full network"] = (
            cluster => cluster.Network("shop_default", "10.0.9.0/29", 5, 5), "", "has 0 free addresses", "--network-add name=shop_default2,alias=web shop_web"),
        ["a new root"] = (cluster => cluster.NewRoot("shop.example.com", 1), "shop", "has a new root", "`skep edge certificate root`"),
        ["handshakes that fail for a known reason"] = (
            cluster => Report(cluster.NewRoot("shop.example.com", 1),
                new(1, []) { Requests = [new("shop_web", new(9, 0, 0, 9), s_since) { Traits = new(FailureTraits.FailedHandshake, "edge") }] }),
            "shop", "has a new root", "`skep edge certificate root`"),
        ["a root of last week"] = (cluster => cluster.NewRoot("shop.example.com", 170), "", "has a new root", "`skep edge certificate root`"),
        ["a killed deployment"] = (cluster => cluster.Release("shop", 1, outcome: "deploying"), "shop", "release 4 of shop was interrupted", "--to 3"),
        ["a stopped backup scheduler"] = (cluster => cluster.Service(VolumeLabels.Scheduler, "skep:3", 0, stack: "skep-volumes"),
            "blog git shop", "no scheduled backup is made", "`docker service scale skep-volumes_scheduler=1`"),
        ["an old backup"] = (cluster => cluster.Volume("billing_api", "billing_data", 300, isScheduled: false),
            "billing", "last backup of billing_data was 300 h ago", "`skep volume backup billing_data`"),
        ["a service left stopped for its data"] = (
            cluster => cluster.Change("billing_api", api => api with { Running = 0, Wanted = 0, Labels = Paused(api) }).Volume("billing_api", "billing_data", 1),
            "billing", "was stopped by skep volume", "repeat it"),
    };

    public static TheoryData<string> Faults => [.. s_faults.Keys];

    [Theory]
    [InlineData(2, Condition.Unknown)]
    [InlineData(3, Condition.Good)]
    [InlineData(null, Condition.Good)]
    public void A_proxy_that_has_started_since_the_last_round_is_not_known_to_work(int? probed, string health)
    {
        var cluster = Scenes.Applications();
        Report(cluster, RouteProbes.Read(new RouteProbes(1, []) { Edges = probed }.ToLabels())!);
        Assert.Equal(health, cluster.Overview.Health);
        Assert.Empty(cluster.Overview.Problems);
    }

    [Fact]
    public void A_healthy_cluster_has_fresh_evidence_for_all_that_was_asked()
    {
        var verdict = Scenes.Applications().HealthReport;
        Assert.Equal(Condition.Good, verdict.Health);
        Assert.Equal(["backup", "certificate", "release", "route"], verdict.Conditions.Where(one => one.Application == "shop").Select(one => one.Kind).Order());
        Assert.All(verdict.Conditions, condition => Assert.NotNull(condition.At));
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_fault_is_one_problem_with_its_applications_and_its_advice(string name)
    {
        var (_, applications, text, command) = s_faults[name];
        var cluster = Staged(name);
        var problem = Assert.Single(cluster.Overview.Problems);
        Assert.Contains(text, problem.Text, StringComparison.Ordinal);
        Assert.Contains(command, problem.Remedy.Text, StringComparison.Ordinal);
        Assert.Equal(applications, string.Join(' ', problem.Applications.Order()));
        Assert.All(problem.Applications, application => Assert.NotEqual(Condition.Good, cluster.Application(application)!.Row.Health));
    }

    [Theory]
    [InlineData("interrupted")]
    [InlineData("failed")]
    public void A_deployment_that_was_undone_is_no_problem(string outcome) =>
        Assert.Equal(Condition.Good, Scenes.Applications().Release("shop", 1, outcome: outcome).Overview.Health);

    [Theory]
    [InlineData("interrupted")]
    [InlineData("failed")]
    public void No_advice_rolls_back_to_a_release_that_was_undone(string outcome)
    {
        var cluster = Updated(Scenes.Applications(), "shop_web").Release("shop", 0, outcome: outcome);
        Report(cluster, new(1, []) { Requests = [s_errors] });
        Assert.DoesNotContain("rollback", Assert.Single(cluster.Overview.Problems).Remedy.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failure_that_began_with_an_update_says_what_that_changed(bool isRecent)
    {
        var cluster = isRecent ? Updated(Scenes.Applications(), "shop_db") : Scenes.Applications();
        cluster.LastChanges =
        [
            new("Networks", ["shop_default"], []), new("Environment", ["PGPORT"], ["PGPORT (changed)"]),
            new("Labels", [], [DockerLabels.Deployed]),
        ];
        Report(cluster, new(1, []) { Requests = [s_errors] });
        const string Detail = "  It began after shop_db was updated outside of a deployment. "
            + "Networks: removed shop_default. Environment: PGPORT (changed).";
        Assert.Equal(isRecent ? [Detail] : [], Assert.Single(cluster.Overview.Problems).Text.Split('\n')[1..]);
    }

    [Fact]
    public void A_taken_route_comes_before_the_failure_of_the_service_that_took_it()
    {
        var cluster = Scenes.Applications().Service("copy", "shop:1", 1, odd: [("failed", "task: non-zero exit (1)", 3)]);
        Assert.Equal([Cause.RouteShadowed, Cause.NonZeroExit],
            cluster.Route("copy", "shop.example.com").Overview.Problems.Select(problem => problem.Cause));
    }

    [Fact]
    public void A_lost_node_marks_no_application_that_works_and_hides_none_that_fails()
    {
        static SampleCluster Lost() => Scenes.Applications().Lost("h3");
        Assert.Empty(Assert.Single(Lost().Overview.Problems).Applications);
        Assert.All(Lost().Overview.Applications!.Rows, application =>
            Assert.Equal((Condition.Unknown, true), (application.Health, application.Reason.Contains("h3", StringComparison.Ordinal))));

        var cluster = Lost();
        Report(cluster, new(1, []) { Requests = [s_errors with { Counts = new(10, 0, 10) }] });
        Assert.Equal([(Cause.RequestsFail, "shop"), (Cause.NodeDown, "")],
            cluster.Overview.Problems.Select(problem => (problem.Cause, string.Join(' ', problem.Applications))));
    }

    [Fact]
    public void A_node_without_forwarding_does_not_make_the_port_of_another_look_closed()
    {
        var cluster = Scenes.Applications().Change("shop_db", db => db with { Ports = [PublishedPort.Parse("host:15432->5432/tcp")] });
        var node = cluster.Nodes.Index().Single(one => one.Item.Id == TaskOf(cluster, "shop_db").NodeId);
        Report(cluster, new(1, [])
        {
            Links = [Link(cluster, (node.Index + 1) % 3, node.Index, LinkFailure.Outbound)],
            Ports = [new("shop_db", 15432, ProbeFailure.Timeout, s_since) { Nodes = [node.Item.Id] }],
        });
        Assert.Equal(Cause.ForwardingOff, Assert.Single(cluster.Overview.Problems).Cause);
    }

    [Fact]
    public void A_blocked_overlay_does_not_hide_the_failure_of_an_application_on_other_nodes()
    {
        var cluster = Scenes.Applications();
        var other = cluster.Nodes.Index().First(node => node.Item.Id != TaskOf(cluster, "blog_web").NodeId).Index;
        Report(cluster, new(1, [])
        {
            Requests = [s_errors with { Service = "blog_web" }],
            Links = [.. Enumerable.Range(other + 1, 2).Select(peer => Link(cluster, peer % 3, other, LinkFailure.Overlay))],
        });
        Assert.Equal([(Cause.OverlayBlocked, ""), (Cause.RequestsFail, "blog")],
            cluster.Overview.Problems.Select(problem => (problem.Cause, string.Join(' ', problem.Applications))));
    }

    [Fact]
    public void Backups_that_fail_for_different_reasons_stay_apart_and_an_application_sees_only_its_own()
    {
        static SampleCluster Failing(string second) => Scenes.Applications()
            .Volume("billing_api", "billing_data", 1, failure: "connection refused").Volume("shop_web", "shop_files", 1, failure: second);
        Assert.Equal(2, Failing("the hook failed").Overview.Problems.Count);
        Assert.DoesNotContain("billing", Assert.Single(Failing("connection refused").Application("shop")!.Problems).Text,
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_failing_helper_of_a_volume_command_is_no_problem_of_the_cluster()
    {
        static SampleCluster Waiting(string name) => Scenes.Applications().Service(name, "skep:3", 1, stack: VolumeLabels.Stack)
            .Change(name, service => service with { Impossible = ["node.typo==1"] });
        Assert.Empty(Waiting("skep-volumes_helper-1").Overview.Problems);
        Assert.Single(Waiting("skep-volumes_storage-1").Overview.Problems);
    }

    [Fact]
    public void What_lacks_evidence_is_not_healthy_and_no_alarm()
    {
        Action<SampleCluster>[] doubts =
        [
            cluster => cluster.Change("shop_web", web => web with { Running = 0 }),
            cluster => Report(cluster, new(1, [new("shop_web", 8000, ProbeFailure.Refused, s_now.AddSeconds(-3))])),
            cluster => Report(cluster.Change("shop_db", db => db with { Update = "updating" }), new(1, []) { Requests = [s_errors with { Since = s_now }] }),
            cluster => Report(cluster, new(1, []) { Requests = [s_errors with { Counts = new(2, 0, 2) }] }),
            cluster => cluster.Service("shop_mail", "mail:1", 3, stack: "shop", odd: [("starting", "", 2)]),
            cluster => Report(cluster, new(1, []) { Requests = [s_errors with { Counts = default }] }),
            cluster => Report(cluster, new(0, [])),
            cluster => cluster.Probes = new(1, []),
        ];
        foreach (var stage in doubts)
        {
            var cluster = Scenes.Applications();
            stage(cluster);
            Assert.Equal((Condition.Unknown, Condition.Unknown), (cluster.Overview.Health, cluster.Application("shop")!.Row.Health));
            Assert.Empty(cluster.Overview.Problems);
            Assert.NotEmpty(cluster.Overview.Unknown);
        }
    }

    [Theory]
    [InlineData("10.0.0.22", true)]
    [InlineData("10.0.0.2", false)]
    [InlineData("127.0.0.1", false)]
    public void An_unreachable_manager_whose_engine_has_another_address_may_have_lost_its_own(string address, bool isNamed)
    {
        var node = Scenes.Applications().Nodes[1] with { Address = address };
        ManagerRow[] managers =
        [
            new("a", "h1", ManagerRole.Leader, ""),
            new(node.Id, node.Name, ManagerRole.Unreachable, "10.0.0.2:2377"),
            new("c", "h3", ManagerRole.Reachable, ""),
        ];
        Assert.Equal(isNamed, Assert.Single(ClusterProblems.Of(managers, [node])).Remedy.Text.Contains(
            "has lost 10.0.0.2, give it back", StringComparison.Ordinal));
    }

    [Fact]
    public void Without_a_leader_nothing_is_known_but_that()
    {
        var overview = Scenes.Applications(leader: "unknown", failure: "exit 2").Overview;
        Assert.StartsWith("This manager reaches no leader", Assert.Single(overview.Problems).Text, StringComparison.Ordinal);
        Assert.DoesNotContain("--force-new-cluster", overview.Problems[0].Remedy.Text, StringComparison.Ordinal);
        Assert.All(overview.Applications!.Rows, application => Assert.Equal(Condition.Unknown, application.Health));
        Assert.All(Scenes.Make("no-leader").NodesOf(new()).Rows, node => Assert.Equal(NodeState.Unknown, node.State));
        Assert.Equal((true, s_now.AddMinutes(-7)), (overview.IsOutdated, overview.LastKnown));
    }

    [Fact]
    public void A_silent_node_and_a_cluster_without_an_active_node_are_not_healthy()
    {
        var silent = new SampleCluster().Node("h1", "leader").Node("h2", state: "unknown", message: SilentNodes.MessagePrefix);
        Assert.Equal(Condition.Unknown, silent.Overview.Health);
        var drained = new SampleCluster().Node("h1", "leader", availability: "drain").Service("agent", "agent:1", 0);
        Assert.Equal("`docker node update --availability active h1`", Assert.Single(drained.Overview.Problems).Remedy.Text);
    }

    [Theory]
    [InlineData("admin", "a removed registry", "")]
    [InlineData("developer@a", "no proxy", "ask an admin: ")]
    [InlineData("developer@a", "a silent controller", "ask an admin: ")]
    [InlineData("developer@a", "a removed service", "")]
    [InlineData("developer@a", "a server that hangs", "")]
    [InlineData("viewer@a", "a removed service", "ask a developer of a: ")]
    [InlineData("viewer", "errors", "ask an operator: ")]
    [InlineData("log-viewer", "errors", "")]
    public void Advice_says_whom_to_ask_for_what_the_reader_may_not_do(string reader, string fault, string prefix)
    {
        var problems = Staged(fault).Overview.Problems;
        Assert.Equal(prefix + problems[0].Remedy.Text, Advice.For(Permit.Parse(reader), problems)[0].Remedy.Text);
    }

    [Fact]
    public void A_developer_asks_an_operator_to_change_a_node()
    {
        var problems = new SampleCluster().Node("h1", "leader", availability: "drain")
            .Service("agent", "agent:1", 0).Overview.Problems;
        Assert.StartsWith("ask an operator: ", Advice.For(Permit.Parse("developer@a"), problems)[0].Remedy.Text,
            StringComparison.Ordinal);
    }

    internal static IEnumerable<string> FaultNames => s_faults.Keys;

    internal static SampleCluster Staged(string fault)
    {
        var cluster = Scenes.Applications();
        s_faults[fault].Stage(cluster);
        return cluster;
    }

    private static void Report(SampleCluster cluster, RouteProbes probes) => cluster.Probes = probes with { At = s_now };

    private static SampleCluster RollingBack(SampleCluster cluster, string name) => cluster.Change(name, service => service with
    {
        Running = 0,
        Wanted = 0,
        Labels = new Dictionary<string, string>(service.Labels) { [VolumeLabels.DataRollback] = "2,1,4f1c" },
    });

    private static SampleCluster Updated(SampleCluster cluster, string service) => cluster.Change(service, row => row with { UpdatedAt = s_since });

    private static ProbeFailure Refused(string service, int port) => new(service, port, ProbeFailure.Refused, s_since);

    private static TaskRow TaskOf(SampleCluster cluster, string service) => cluster.TasksOf(new()).Rows.First(task => task.Service == service);

    private static LinkFailure Link(SampleCluster cluster, int from, int to, string cause) => new(cluster.Nodes[from].Id, cluster.Nodes[to].Id, cause, s_since);

    private static Dictionary<string, string> Paused(ServiceRow service) => new(service.Labels) { [VolumeLabels.Pause] = "2" };
}
