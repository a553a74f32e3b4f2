using Skep.Errands.Faults;
using Skep.State;
using Skep.UnitTests.State;
using Xunit;

namespace Skep.UnitTests.Errands;

/// <summary>When a webhook hears of what.</summary>
public sealed class FaultReportsTests
{
    private static readonly DateTimeOffset Start = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly FaultReports _reports = new();

    [Fact]
    public void A_thousand_nodes_that_go_down_together_are_one_report()
    {
        var report = Assert.Single(Due(0, [.. Enumerable.Range(0, 1000).Select(i => new Fault(FaultKind.NodeDown, $"n{i:d4}"))]));
        Assert.Equal(("node-down", 1000, 20), (report.Fault, report.Count, report.Names.Count));
        Assert.StartsWith("Nodes are down: n0000, n0001, ", report.Text, StringComparison.Ordinal);
        Assert.Contains("and 980 more", report.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_same_fault_is_told_once_and_another_one_after_the_interval()
    {
        var (first, second) = (new Fault(FaultKind.NodeDown, "n1"), new Fault(FaultKind.NodeDown, "n2"));
        Assert.Single(Due(0, first));
        Assert.Empty(Due(10, first, second));
        Assert.Equal(["n2"], Assert.Single(Due(310, first, second)).Names);
        Assert.Empty(Due(10_000, first, second));
        Assert.Empty(Due(10_010, second));
        Assert.Equal(["n1"], Assert.Single(Due(10_020, first, second)).Names);
    }

    [Fact]
    public void A_service_may_lack_tasks_for_a_minute()
    {
        var fault = new Fault(FaultKind.ServiceShort, "web");
        Assert.Empty(Due(0, fault));
        Assert.Empty(Due(50));
        Assert.Empty(Due(60, fault));
        Assert.Equal("service-short", Assert.Single(Due(120, fault)).Fault);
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

    private static Task<IReadOnlyList<string>> Nothing => Task.FromResult<IReadOnlyList<string>>([]);

    [Fact]
    public async Task The_next_leader_tells_what_waits_and_nothing_a_second_time()
    {
        var (first, second) = (new Fault(FaultKind.NodeDown, "n1"), new Fault(FaultKind.ServiceShort, "web"));
        await _reports.LookAsync([first, second], Start, _ => Nothing);
        await _reports.LookAsync([first, second], Start.AddSeconds(60), names => Task.FromResult<IReadOnlyList<string>>([$"{names[0]} lacks a node."]));
        _reports.Done(_reports.Waiting[0]);
        var next = FaultReports.After(_reports.ToRecord());
        await next.LookAsync([first, second, new(FaultKind.QuorumAtRisk, "m1")], Start.AddSeconds(70), _ => Nothing);
        Assert.Equal(["service-short", "quorum-at-risk"], next.Waiting.Select(report => report.Fault));
        Assert.EndsWith("\nweb lacks a node.", next.Waiting[0].Text, StringComparison.Ordinal);
        Assert.Equal(_reports.Waiting[0].Id, next.Waiting[0].Id);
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
    }

    private IReadOnlyList<FaultReport> Due(int second, params Fault[] faults) => _reports.Due(faults, Start.AddSeconds(second));

    private static Mutation Node(string id, Wire.NodeStatus.Types.State state) => new() { PutNode = new PutNode { Node = new Wire.Node { Id = id, Spec = new Wire.NodeSpec(), Status = new Wire.NodeStatus { State = state } } } };

    private static Mutation Manager(string id, bool unreachable) => new() { PutManager = new PutManager { Manager = new Skep.State.Manager { Id = id, RaftId = (ulong)id[1], Addr = $"{id}:2377", Unreachable = unreachable } } };
}
