using Skep.Sample;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>What agents write down, and what is made of it.</summary>
public sealed class UsageTests
{
    private static readonly DateTimeOffset Noon = new(2026, 5, 12, 12, 0, 0, TimeSpan.Zero);
    private static readonly Usage Node = new(1.25, 4, 3e9, 8e9, 100, 200, 300, 400, 6e10, 1e11);

    [Fact]
    public void What_an_agent_writes_is_read_again()
    {
        TaskUsage[] tasks = [new("web", "t1", new Usage(0.125, 0.5, 1e8, 2e8, 1, 2, 3, 4)), new("shop_db", "t2", new Usage(2, 0, 5e9, 0))];
        var minute = Assert.Single(Read([.. UsageNotes.Write(Node, tasks)]));
        Assert.Equal((Noon, "n1", Node), (minute.At, minute.NodeId, minute.Node));
        Assert.Equal(tasks, minute.Tasks);
    }

    [Fact]
    public void A_thousand_tasks_take_several_lines_and_none_is_cut_by_the_engine()
    {
        var tasks = Enumerable.Range(0, 1000).Select(i => new TaskUsage("a-service-with-a-long-name", $"{i:d25}", Node)).ToList();
        var lines = UsageNotes.Write(Node, tasks).ToList();
        Assert.All(lines, line => Assert.InRange(line.Length, 1, 16 << 10));
        Assert.Equal(tasks, Assert.Single(Read([.. lines])).Tasks);
    }

    [Theory]
    [InlineData("listening on port 80")]
    [InlineData("node")]
    [InlineData("node 1:2")]
    [InlineData("node NaN:1:1:1:1:1:1:1:1:1")]
    [InlineData("node -1:1:1:1:1:1:1:1:1:1")]
    public void Other_lines_are_no_minutes(string line) => Assert.Empty(Read(line));

    [Fact]
    public void Tasks_of_a_service_are_added_and_the_newest_minute_of_a_node_counts()
    {
        var now = new ClusterUsage("", [Minute("n1", 0, ("web", "t1", 9)), Minute("n1", 1, ("web", "t1", 1), ("db", "t2", 4)), Minute("n2", 1, ("web", "t3", 2))]);
        Assert.Equal(3, now.OfService("web")!.Cores);
        Assert.Equal(1, now.OfTask("t1")!.Cores);
        Assert.Equal(Node, now.OfNode("n2"));
        Assert.Null(now.OfService("other"));
    }

    [Fact]
    public void A_curve_is_the_average_of_a_service_s_tasks()
    {
        var past = UsagePast.Of([Minute("n2", 1, ("web", "t3", 3)), Minute("n1", 0, ("web", "t1", 5)), Minute("n1", 1, ("web", "t1", 1), ("db", "t2", 4))], minute => minute.Tasks.Where(task => task.Service == "web").Select(task => task.Usage));
        Assert.Equal([(Noon, 5.0), (Noon.AddMinutes(1), 2.0)], past.Points.Select(point => (point.At, point.Usage.Cores)));
        Assert.Equal(2, past.Tasks);
    }

    [Fact]
    public async Task Rows_tell_what_is_used_and_do_not_wait_for_it()
    {
        var cluster = Scenes.Make("five");
        var measured = await new MeasuredView(new SampleView(cluster), new SampleUsage(cluster)).NodesAsync(new RowQuery(), default);
        Assert.All(measured.Rows, row => Assert.InRange(row.Used!.Cores, 0.1, row.Cpus));
        Assert.All((await new MeasuredView(new SampleView(cluster), new SilentUsage()).ServicesAsync(new RowQuery(), default)).Rows, row => Assert.Null(row.Used));
    }

    [Fact]
    public async Task Lists_are_sorted_by_what_is_used()
    {
        var cluster = Scenes.Make("thousands");
        var view = new MeasuredView(new SampleView(cluster), new SampleUsage(cluster));
        var fullest = await view.NodesAsync(new RowQuery(Sort: "-memory", Skip: 10, Take: 500), default);
        Assert.Equal((5000, 500), (fullest.Total, fullest.Rows.Count));
        var shares = fullest.Rows.Select(row => row.Used!.Memory / row.Used.MemoryLimit).ToList();
        Assert.Equal(shares.OrderDescending(), shares);
        Assert.True(shares[0] > 0.8);
    }

    [Theory]
    [InlineData(95, 1)]
    [InlineData(80, 0)]
    public async Task A_full_disk_is_on_the_first_screen(int taken, int problems)
    {
        var view = new SampleView(Scenes.Make("five"));
        var node = (await view.NodesAsync(new RowQuery(), default)).Rows[1];
        var overview = await new MeasuredView(view, new OneMinute(new(Noon, node.Id, Node with { Disk = taken, DiskLimit = 100 }, []))).OverviewAsync(null, default);
        Assert.Equal(problems, overview.Problems.Count(problem =>
            problem.Text.StartsWith($"The disk of {node.Name} is {taken} % full", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(89, null)]
    [InlineData(90, Severity.Warning)]
    [InlineData(98, Severity.Critical)]
    public async Task A_filling_disk_is_a_problem_before_it_is_full(int taken, Severity? severity)
    {
        var node = (await new SampleView(Scenes.Make("five")).NodesAsync(new RowQuery(), default)).Rows[1];
        Assert.Equal(severity, FillingDisks.ProblemOf(node, Node with { Disk = taken, DiskLimit = 100 })?.Severity);
    }

    private static NodeMinute Minute(string node, int minute, params (string Service, string Task, double Cores)[] tasks) =>
        new(Noon.AddMinutes(minute).AddSeconds(7), node, Node, [.. tasks.Select(task => new TaskUsage(task.Service, task.Task, Usage.None with { Cores = task.Cores }))]);

    private static IEnumerable<NodeMinute> Read(params string[] lines) => UsageNotes.Read("n1", lines.Select(line => (Noon, line)));

    private sealed class OneMinute(NodeMinute minute) : IUsageView
    {
        public Task<ClusterUsage> NowAsync(CancellationToken cancellation) => Task.FromResult(new ClusterUsage("", [minute]));

        public Task<UsagePast> PastAsync(UsageQuery of, CancellationToken cancellation) => Task.FromResult(UsagePast.Of([minute], one => [one.Node]));
    }

    private sealed class SilentUsage : IUsageView
    {
        public Task<ClusterUsage> NowAsync(CancellationToken cancellation) => new TaskCompletionSource<ClusterUsage>().Task;

        public Task<UsagePast> PastAsync(UsageQuery of, CancellationToken cancellation) => new TaskCompletionSource<UsagePast>().Task;
    }
}
