using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Faults;
using Skep.Routes;
using Skep.Sample;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>What the manager h3 says of itself, in the lines of its inspection, beside the cluster's verdict.</summary>
public sealed class DiagnosisTests
{
    private const string Running = "LoadState=loaded ActiveState=active SubState=running";
    private const string Stopped = "LoadState=loaded ActiveState=inactive SubState=dead";
    private const string Looping = "LoadState=loaded ActiveState=activating SubState=auto-restart Result=exit-code";
    private const string LostLog = $"skepd.unit={Looping} StatusErrno=117\nskepd.error=/var/lib/skep has no raft log";

    [Theory]
    [InlineData("tunnel.down=true", "tunnel-down", "WireGuard tunnel of h3 is down", "systemctl restart wg-quick@skep0")]
    [InlineData($"skepd.unit={Stopped}", "skepd-down", "because it is stopped", "systemctl start skepd")]
    [InlineData($"skepd.unit={Looping}\nskepd.error=skepd: bad \e[2Jkey", "skepd-down", "\n  skepd: bad [2Jkey", "systemctl start skepd")]
    [InlineData($"skepd.unit={Running}\nskepd.hung=true\nskepd.error=Too many open files", "skepd-down",
        "although it runs.\n  skepd: Too many open files", "systemctl restart skepd")]
    [InlineData($"skepd.unit={Running}\nskepd.hung=true\nskepd.process=T", "skepd-down", "suspended it", "--signal CONT skepd")]
    [InlineData($"skepd.unit=LoadState=masked {Stopped}", "skepd-down", "its unit is masked", "systemctl unmask skepd")]
    [InlineData($"skepd.unit={Looping}\nskepd.limits=MemoryMax=20M", "skepd-down", "limits skepd to MemoryMax=20M", "start skepd")]
    [InlineData($"skepd.unit={Looping}\nskepd.broken=/usr/bin/skepd", "skepd-down", "/usr/bin/skepd is missing, damaged", "`skep apply`")]
    [InlineData($"skepd.unit=LoadState=masked {Stopped}\nskepd.missing=true", "skepd-down", "not installed", "`skep apply`")]
    [InlineData("skepd.missing=true\nengine.missing=true", "engine-down", "Docker Engine is not installed", "`skep apply`")]
    [InlineData($"skepd.unit={Running}\nskepd.swarm=locked", "skepd-down", "is locked", "docker swarm unlock")]
    [InlineData(LostLog, "skepd-down", "\n  skepd: /var/lib/skep has no raft log", "`docker node demote h3`, `ssh")]
    [InlineData($"skepd.unit={Looping}\nskepd.error=No space left\nskepd.disk=204800 0 /var/lib/skep 900 800 rw",
        "disk-full", "/var/lib/skep of h3, which has the Raft log, is full.\n  skepd: No space left", "du -xh")]
    [InlineData("skepd.disk=204800 90000 /data 900 0 rw", "disk-full", "no inodes left", "--inodes")]
    [InlineData("skepd.disk=204800 90000 /data 0 0 ro", "disk-read-only", "is read-only", "remount,rw /data")]
    public void A_fault_of_a_manager_quotes_its_error_and_absorbs_its_absence(string lines, string cause, string text, string command)
    {
        var problem = Assert.Single(Diagnose(Unreachable(), lines).Problems);
        Assert.Equal((cause, "h3", Severity.Critical), (problem.Cause.Name, problem.Subject.Name, problem.Severity));
        Assert.Contains(text, problem.Text, StringComparison.Ordinal);
        Assert.Contains("\n  As a result: h3 is unreachable", problem.Text, StringComparison.Ordinal);
        Assert.Contains(command, problem.Remedy.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("prune", problem.Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_fault_comes_first_and_leaves_the_problems_that_it_cannot_explain()
    {
        var cluster = Scenes.Applications()
            .Service("shop_mail", "mail:1", 1, stack: "shop", odd: [("failed", "task: non-zero exit (1)", 3)]);
        var (node, since) = (cluster.Nodes[2].Id, SampleCluster.Morning.AddMinutes(-1));
        cluster.Probes = cluster.Probes with { Links = [new(node, cluster.Nodes[0].Id, LinkFailure.Outbound, since)] };

        var problems = Diagnose(cluster, "network.rules=missing").Problems;
        Assert.Equal([Cause.FirewallRulesMissing, Cause.NonZeroExit], problems.Select(problem => problem.Cause));
        Assert.Contains("As a result: h3 does not forward connections", problems[0].Text, StringComparison.Ordinal);
        Assert.Equal([Cause.FirewallRulesMissing, Cause.ManagerUnreachable],
            Diagnose(Unreachable(), "network.rules=missing").Problems.Select(problem => problem.Cause));
    }

    [Theory]
    [InlineData("")]
    [InlineData($"engine.unit={Running}\nengine.hung=true")]
    [InlineData("engine.unit=LoadState=loaded ActiveState=activating SubState=start")]
    [InlineData("skepd.unit=LoadState=not-found ActiveState=inactive SubState=dead")]
    [InlineData("engine.disk=204800 20000 / 0 0 rw")]
    public void A_host_that_is_busy_or_starting_or_says_nothing_has_no_fault(string lines) =>
        Assert.Empty(Diagnose(Scenes.Applications(), lines).Problems);

    [Fact]
    public void Without_a_leader_no_advice_gives_up_the_state_of_a_manager()
    {
        foreach (var verdict in (Overview?[])[null, Scenes.Applications(leader: "unknown").Overview])
        {
            var remedy = Diagnosis.Of(verdict, [Report("n", HostState.Parse(new(LostLog)))], []).Problems[0].Remedy;
            Assert.StartsWith("keep its files", remedy.Text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Only_a_host_that_does_not_answer_may_be_lost()
    {
        var cluster = Unreachable();
        var silent = Report(cluster.Nodes[2].Id, state: null) with { Silence = "no route to host" };
        var problem = Assert.Single(Diagnosis.Of(cluster.Overview, [silent], []).Problems);
        Assert.EndsWith("does not answer over SSH either: no route to host.", problem.Text, StringComparison.Ordinal);
        Assert.Contains("permanently lost", problem.Remedy.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("lost", Assert.Single(Diagnose(cluster, "").Problems).Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_manager_that_has_left_explains_why_there_are_two()
    {
        var cluster = new SampleCluster().Node("h1", "leader").Node("h2", "reachable").Node("h3", state: "down");
        Assert.Equal(Cause.EngineDown, Assert.Single(Diagnose(cluster, $"engine.unit={Running}\nengine.swarm=inactive").Problems).Cause);
    }

    [Theory]
    [InlineData("", "SSH works on h3.")]
    [InlineData($"engine.unit={Running}\nengine.limits=TasksMax=9",
        "and Docker runs on h3.\n  Its systemd unit limits Docker Engine to TasksMax=9.")]
    public void A_host_without_a_known_fault_says_what_it_knows(string lines, string text) =>
        Assert.EndsWith(text, Assert.Single(Diagnose(Unreachable(), lines).Problems).Text, StringComparison.Ordinal);

    [Fact]
    public void An_engine_without_its_data_is_not_joined_again()
    {
        var lines = $"engine.unit={Running}\nengine.swarm=inactive\nengine.moved=/srv/docker";
        var problem = Assert.Single(Diagnose(Scenes.Applications().Lost("h3"), lines).Problems);
        Assert.Contains("data-root on h3 was changed to /srv/docker", problem.Summary, StringComparison.Ordinal);
        Assert.EndsWith("restart docker", Assert.Single(problem.Remedy.Commands).Line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("engine.identity=damaged", true)]
    [InlineData("", false)]
    public void An_engine_is_told_to_leave_only_if_its_identity_is_lost(string evidence, bool leaves)
    {
        var lines = $"engine.unit={Running}\nengine.swarm=error invalid key\n{evidence}";
        var problem = Assert.Single(Diagnose(Scenes.Applications().Lost("h3"), lines).Problems);
        Assert.Contains("Docker Engine: invalid key", problem.Text, StringComparison.Ordinal);
        Assert.Equal(leaves, problem.Remedy.Text.Contains("swarm leave", StringComparison.Ordinal));
        var cluster = Scenes.Applications().Lost("h3");
        var stock = Report(cluster.Nodes[2].Id, HostState.Parse(new(lines))) with { NeedsSkepd = false };
        Assert.DoesNotContain("leave", Diagnosis.Of(cluster.Overview, [stock], []).Problems[0].Remedy.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_runtime_directory_is_not_blamed_on_images()
    {
        var problem = Assert.Single(Diagnose(Scenes.Applications(), "run.disk=20480 0 /run 9 9 rw").Problems);
        Assert.StartsWith("The file system /run of h3 is full", problem.Text, StringComparison.Ordinal);
        Assert.EndsWith(" /run", Assert.Single(problem.Remedy.Commands).Line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_route_counts_as_good_while_a_host_blocks_its_ports(bool wasRemoved)
    {
        var cause = wasRemoved ? Cause.EngineDown : Cause.PortBlocked;
        var fault = HostFault.Suspected(Report("n", new()), cause, Effects.Ports, "", Remedy.None);
        var applications = new Diagnosis([fault], []).ApplyTo(Scenes.Applications().Overview).Applications!.Rows;
        Assert.Equal([Condition.Unknown], applications.Select(application => application.Health).Distinct());
    }

    [Theory]
    [InlineData("", "The engine of h3 has joined again", "skep apply")]
    [InlineData("engine.moved=/srv", "Docker's data-root on h3 was changed", "ssh root@192.0.2.3 systemctl restart docker skepd")]
    public void An_engine_that_is_a_new_node_explains_why_the_former_one_is_gone(string lines, string text, string command)
    {
        var cluster = Unreachable();
        var state = HostState.Parse(new($"host.name=h3\nengine.unit={Running}\nengine.swarm=active\n{lines}"));
        var report = Report("new", state) with { FormerNodeId = cluster.Nodes[2].Id };
        var problem = Assert.Single(Diagnosis.Of(cluster.Overview, [report], []).Problems);
        Assert.StartsWith(text, problem.Text, StringComparison.Ordinal);
        Assert.Equal(command, problem.Remedy.Commands.First().Line);
        var both = Diagnosis.Of(cluster.Overview, [report with { State = state with { LacksForwarding = true } }], []);
        Assert.Equal([Cause.ForwardingOff, Cause.EngineDown], both.Problems.Select(one => one.Cause));
    }

    [Fact]
    public void An_edited_tunnel_does_not_explain_a_peer_that_is_off()
    {
        var cluster = Unreachable();
        HostReport edited = new(new(SshTarget.Parse("root@192.0.2.1"), HostRole.Manager), cluster.Nodes[0].Id,
            new() { HasEditedTunnel = true });
        var diagnosis = Diagnosis.Of(cluster.Overview, [edited, Report(cluster.Nodes[2].Id, state: null)], []);
        Assert.Equal(Cause.ManagerUnreachable, Assert.Single(diagnosis.Problems).Cause);
    }

    private static SampleCluster Unreachable() =>
        new SampleCluster().Node("h1", "leader").Node("h2", "reachable").Node("h3", "unreachable");

    private static Diagnosis Diagnose(SampleCluster cluster, string lines) =>
        Diagnosis.Of(cluster.Overview, [Report(cluster.Nodes[2].Id, HostState.Parse(new($"host.name=h3\n{lines}")))], []);

    private static HostReport Report(string node, HostState? state) =>
        new(new(SshTarget.Parse("root@192.0.2.3"), HostRole.Manager), node, state) { NeedsSkepd = true };
}
