using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Skep.Errands.Faults;
using Skep.State;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.Errands;

/// <summary>When a webhook hears of what.</summary>
public sealed class AlertLedgerTests
{
    private static readonly DateTimeOffset Start = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    private static readonly Subscription Webhook = new(Subscription.Webhook);
    private static readonly Alert Web = new("service", "web", "requests-fail", "Requests to web fail.") { Projects = ["shop"] };
    private static readonly Alert CriticalWeb = Web with { Severity = AlertSeverity.Critical };
    private static readonly JsonSerializerOptions Json040 =
        new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() } };

    private AlertLedger _ledger = new(ByteString.Empty, [Webhook]);

    [Fact]
    public void A_thousand_nodes_that_go_down_together_are_one_report()
    {
        var report = Assert.Single(Due(0, [.. Enumerable.Range(0, 1000).Select(i => new Fault(FaultKind.NodeDown, $"n{i:d4}"))]));
        Assert.Equal(("node-down", 1000, 20), (report.Fault, report.Count, report.Names.Count));
        Assert.StartsWith("Nodes are down: n0000, n0001, ", report.Text, StringComparison.Ordinal);
        Assert.Contains("and 980 more", report.Text, StringComparison.Ordinal);
        Assert.InRange(_ledger.ToRecord().Length, 1, 150_000);
        Assert.Equal(["web"], Assert.Single(Post(10, Web).Concat(Post(30, Web))).Names);
        var end = Assert.Single(Post(40, Web));
        Assert.Equal(("resolved", "node-down", 1000), (end.Fault, end.Resolves, end.Count));
    }

    [Fact]
    public void The_same_fault_is_posted_once_and_another_one_at_once()
    {
        var (first, second) = (new Fault(FaultKind.NodeDown, "n1"), new Fault(FaultKind.NodeDown, "n2"));
        Assert.Single(Due(0, first));
        Assert.Equal(["n2"], Assert.Single(Due(10, first, second)).Names);
        Assert.Empty(Due(10_000, first, second));
        Assert.Empty(Due(10_010, second));
        Assert.Equal("Resolved: n1\nEnded: n1 is down.", Assert.Single(Due(10_040, second)).Text);
        Assert.Equal(["n1"], Assert.Single(Due(10_050, first, second)).Names);
    }

    [Fact]
    public void A_service_may_lack_tasks_for_half_a_minute()
    {
        var fault = new Fault(FaultKind.ServiceShort, "web");
        Assert.Empty(Due(0, fault));
        Assert.Empty(Due(20, fault));
        Assert.Empty(Due(30));
        Assert.Empty(Due(60, fault));
        Assert.Equal("service-short", Assert.Single(Due(90, fault)).Fault);
    }

    [Fact]
    public void A_problem_is_posted_again_when_it_gets_worse()
    {
        var flapping = CriticalWeb with { Kind = FaultKind.TaskFlaps, Names = ["web.1"] };
        Alert[] course = [Web, Web, CriticalWeb, Web, flapping, CriticalWeb, flapping, flapping with { Projects = ["blog"] }];
        Assert.Equal(
            ["begin unhealthy warning", "worse unhealthy critical", "worse task-flaps critical", "worse task-flaps critical"],
            course.SelectMany((alert, i) => Post(i * 20, alert)).Select(report => $"{report.Event} {report.Fault} {report.Severity}"));
    }

    [Fact]
    public void A_problem_whose_cause_keeps_changing_is_posted()
    {
        Assert.Empty(Post(0, Web));
        Assert.Empty(Post(10, Web with { Cause = "non-zero-exit" }));
        Assert.Equal("begin", Assert.Single(Post(20, Web)).Event);
    }

    [Fact]
    public void A_flapping_problem_stays_open()
    {
        var reports = Enumerable.Range(0, 360).SelectMany(i => Post(i * 10, i / 6 % 2 == 0 ? [Web] : [])).ToList();
        Assert.Equal(["begin", "end", "begin"], reports.Select(report => report.Event));
        Assert.Equal("end", Assert.Single(Post(3700)).Event);
    }

    [Fact]
    public void A_pager_gets_the_end_when_the_problem_is_only_a_warning()
    {
        var pager = Webhook with { Severity = AlertSeverity.Critical };
        _ledger = new(ByteString.Empty, [pager]);
        Alert[] course = [Web, Web, CriticalWeb, Web, Web, Web];
        Assert.Equal(
            ["Not healthy: web. See: skep status\nRequests to web fail.", "Resolved: web\nNo longer critical: Requests to web fail."],
            course.SelectMany((alert, i) => Post(i * 20, pager, [alert])).Select(report => report.Text));
    }

    [Fact]
    public void A_task_flaps_when_it_fails_five_times_in_ten_minutes()
    {
        var failures = new RecentFailures();
        for (var i = 0; i < 5; i++)
        {
            Assert.Empty(failures.Flapping(Start.AddSeconds(i * 60)));
            failures.Note("web.1", Start.AddSeconds(i * 60));
            failures.Note($"other.{i}", Start.AddSeconds(i * 60));
        }
        Assert.Equal([new Fault(FaultKind.TaskFlaps, "web.1")], failures.Flapping(Start.AddSeconds(300)));
        Assert.Empty(failures.Flapping(Start.AddSeconds(2000)));
    }

    [Fact]
    public void The_next_leader_posts_what_waits_and_nothing_a_second_time()
    {
        var node = Alert.Of(new(FaultKind.NodeDown, "n1"));
        Assert.Single(Post(0, node, Web));
        _ledger.Observe([node, Web with { Text = "web lacks a node." }], Start.AddSeconds(60));
        var waiting = _ledger.NextReport(Webhook, Start.AddSeconds(60))!;
        _ledger = new(_ledger.ToRecord(), [Webhook]);
        var reports = Post(70, node, Web, Alert.Of(new(FaultKind.QuorumAtRisk, "m1")));
        Assert.Equal(["unhealthy", "quorum-at-risk"], reports.Select(report => report.Fault));
        Assert.EndsWith("\nweb lacks a node.", reports[0].Text, StringComparison.Ordinal);
        Assert.Equal(waiting.Id, reports[0].Id);
    }

    [Fact]
    public void A_leader_of_0_4_reads_the_record()
    {
        var node = Alert.Of(new(FaultKind.NodeDown, "n1"));
        Post(0, node, Web);
        _ledger.Observe([node, Web], Start.AddSeconds(20));
        var waiting = _ledger.NextReport(Webhook, Start.AddSeconds(20))!;
        var record = JsonSerializer.Deserialize<Record040>(_ledger.ToRecord().Span, Json040)!;
        // Even a leader of 0.2.0, which has no key Unhealthy, reads the kinds.
        Assert.Equal((FaultKind.NodeDown, "n1"), (Assert.Single(record.Present).Key, Assert.Single(record.Present.Values.Single())));
        Assert.Equal(["web"], record.Unhealthy);
        Assert.Empty(record.Reported);
        Assert.Equal((waiting.Id, waiting.Text), (Assert.Single(record.Waiting).Id, record.Waiting[0].Text));
    }

    [Fact]
    public void What_a_leader_of_0_4_has_posted_is_not_repeated_but_ends()
    {
        _ledger = new(ByteString.CopyFromUtf8("""
            {"present":{"NodeDown":["n1"],"TaskFlaps":["web.1"],"QuorumAtRisk":["10.0.0.3:2377"],"UpdateStopped":["old"]},
             "reported":{"NodeDown":"2026-12-01T11:59:00+00:00"},"unhealthy":["blog"],
             "waiting":[{"text":"Nodes are down: n1.","fault":"node-down","names":["n1"],"count":1,
               "at":"2026-12-01T11:59:00+00:00","id":"node-down-1"}]}
            """), [Webhook]);
        Alert[] present = [Web, Alert.Of(new(FaultKind.QuorumAtRisk, "m3")), Alert.Of(new(FaultKind.UpdateStopped, "old"))];
        Assert.Equal("node-down-1", Assert.Single(Post(0, present)).Id);
        Assert.Equal(["resolved n1", "resolved blog"], Post(30, present).Select(report => $"{report.Fault} {report.Names.Single()}"));
        Assert.Empty(Post(40));
        Assert.Equal(["m3", "old", "web"], Post(70).Select(report => report.Names.Single()).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void An_old_rollback_is_not_told_again_after_a_restart()
    {
        Assert.Empty(Due(0, new Fault(FaultKind.UpdateStopped, "old")));
        Assert.Equal(["new"], Assert.Single(Due(10, new(FaultKind.UpdateStopped, "old"), new(FaultKind.UpdateStopped, "new"))).Names);
    }

    [Fact]
    public void The_state_shows_what_is_wrong()
    {
        var state = new ClusterState();
        state.Apply(Batches.Of(Start, Batches.Service("web", "box:1", 2), Batches.Service("off", "box:1", 0),
            Node("n1", Wire.NodeStatus.Types.State.Ready), Node("n2", Wire.NodeStatus.Types.State.Down),
            Manager("m1", unreachable: false), Manager("m2", unreachable: false), Manager("m3", unreachable: true)));
        Assert.Equal([new(FaultKind.NodeDown, "n2"), new(FaultKind.ServiceShort, "web"), new(FaultKind.QuorumAtRisk, "m3:2377")], Fault.In(state));

        var host = Node("m3", Wire.NodeStatus.Types.State.Ready);
        host.PutNode.Node.Description = new() { Hostname = "h3" };
        state.Apply(Batches.Of(Start, host));
        Assert.Equal(new(FaultKind.QuorumAtRisk, "h3"), Fault.In(state)[^1]);
    }

    private List<FaultReport> Due(int second, params Fault[] faults) => Post(second, [.. faults.Select(Alert.Of)]);

    private List<FaultReport> Post(int second, params Alert[] present) => Post(second, Webhook, present);

    private List<FaultReport> Post(int second, Subscription receiver, Alert[] present)
    {
        var reports = new List<FaultReport>();
        _ledger.Observe(present, Start.AddSeconds(second));
        while (_ledger.NextReport(receiver, Start.AddSeconds(second)) is { } report)
        {
            reports.Add(report);
            _ledger.Done(receiver, report);
        }
        return reports;
    }

    private static Mutation Node(string id, Wire.NodeStatus.Types.State state) => new() { PutNode = new PutNode { Node = new Wire.Node { Id = id, Spec = new Wire.NodeSpec(), Status = new Wire.NodeStatus { State = state } } } };

    private static Mutation Manager(string id, bool unreachable) => new()
    {
        PutManager = new PutManager
        {
            Manager = new() { Id = id, RaftId = id[1], Addr = $"{id}:2377", Unreachable = unreachable },
        },
    };

    private sealed record Record040(
        Dictionary<FaultKind, string[]> Present, Dictionary<FaultKind, DateTimeOffset> Reported, Report040[] Waiting, string[] Unhealthy);

    private sealed record Report040(string Text, string Fault, string[] Names, int Count, DateTimeOffset At, string Id);
}
