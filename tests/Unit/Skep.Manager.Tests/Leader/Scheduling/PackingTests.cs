using Skep.Leader.Rebalancing;
using Skep.UnitTests.Leader.Automation;
using Xunit;

namespace Skep.UnitTests.Leader.Scheduling;

public sealed class PackingTests
{
    private readonly SizedCluster _cluster = new();

    public PackingTests() => _cluster.SetPacking(true);

    /// <summary>A preference and an affinity rule that change nothing, but take the scheduler's other two paths.</summary>
    public static TheoryData<string> Paths => ["order", "tree", "affinity"];

    [Theory]
    [MemberData(nameof(Paths))]
    public void The_first_replicas_are_apart_and_the_others_fill_nodes(string path)
    {
        _cluster.AddNodes("a b c d e f");
        _cluster.Start("web", 9, cpus: 1, change: Taking(path));
        Assert.Equal([4, 4, 1], CountsOfNodes());
        _cluster.Start("api", 3, cpus: 1, change: Taking(path));
        Assert.Equal([4, 4, 2, 1, 1], CountsOfNodes());
    }

    [Theory]
    [MemberData(nameof(Paths))]
    public void The_first_replicas_go_to_different_sites(string path)
    {
        _cluster.AddNodes("a b c", site: "north");
        _cluster.AddNodes("d", site: "south");
        _cluster.AddNodes("e", site: "west");
        Assert.Equal("a1 d1 e1", _cluster.Places(_cluster.Start("web", 3, cpus: 1, change: Taking(path))));
    }

    [Fact]
    public void Tasks_without_reservations_are_spread()
    {
        _cluster.AddNodes("a b c d e");
        _cluster.Start("web", 10, cpus: 0);
        Assert.Equal("a2 b2 c2 d2 e2", _cluster.Places());
    }

    [Fact]
    public void A_task_goes_where_it_leaves_no_unusable_remainder()
    {
        _cluster.AddNodes("a b");
        _cluster.Start("hot", 1, cpus: 2.5, gibibytes: 1, change: On("a"));
        _cluster.Start("big", 1, cpus: 0.5, gibibytes: 5, change: On("b"));
        Assert.Equal("b1", _cluster.Places(_cluster.Start("encoder", 1, cpus: 1.5, gibibytes: 0.5)));
        Assert.Equal("a1", _cluster.Places(_cluster.Start("cache", 1, cpus: 0.1, gibibytes: 6)));
    }

    [Fact]
    public void Large_nodes_are_opened_first_but_the_largest_last()
    {
        _cluster.AddNodes("a", cpus: 2, gibibytes: 4);
        _cluster.AddNodes("b", cpus: 16, gibibytes: 32);
        _cluster.AddNodes("c", cpus: 8, gibibytes: 16);
        Assert.Equal("c1", _cluster.Places(_cluster.Start("small", 1, cpus: 1)));
        Assert.Equal("b1", _cluster.Places(_cluster.Start("huge", 1, cpus: 16)));
    }

    [Theory]
    [InlineData(Wire.UpdateConfig.Types.UpdateOrder.StartFirst, 1)]
    [InlineData(Wire.UpdateConfig.Types.UpdateOrder.StartFirst, 2)]
    [InlineData(Wire.UpdateConfig.Types.UpdateOrder.StopFirst, 1)]
    public void Updates_and_lost_nodes_leave_the_replicas_apart(Wire.UpdateConfig.Types.UpdateOrder order, ulong parallelism)
    {
        _cluster.AddNodes("a b c d");
        var web = _cluster.Start("web", 3, cpus: 0.5, change: spec => spec.Update = new() { Order = order, Parallelism = parallelism });
        _cluster.Start("other", 1, cpus: 2);
        foreach (var image in (string[])["app:2", "app:3"])
        {
            _cluster.Loop.SetImage(web, image);
            _cluster.Loop.Advance(TimeSpan.FromMinutes(1));
            Assert.Equal(3, _cluster.Places(web).Split(' ').Length);
        }
        _cluster.Loop.LoseNode(_cluster.Loop.RunningTasksOf(web)[0].NodeId);
        _cluster.Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(3, _cluster.Places(web).Split(' ').Length);
    }

    [Fact]
    public void Scaling_down_frees_whole_nodes()
    {
        _cluster.AddNodes("a b c d e f");
        var web = _cluster.Start("web", 22, cpus: 1);
        _cluster.Loop.Scale(web, 12);
        _cluster.Loop.Settle();
        Assert.Equal([4, 4, 4], CountsOfNodes());
        _cluster.Loop.Scale(web, 3);
        _cluster.Loop.Settle();
        Assert.Equal([1, 1, 1], CountsOfNodes());
    }

    [Fact]
    public void Rebalancing_separates_the_first_replicas_and_no_more()
    {
        _cluster.AddNodes("a", cpus: 8);
        _cluster.Start("web", 6, cpus: 1);
        _cluster.AddNodes("b c d e", cpus: 8);
        _cluster.Move(Plan());
        Assert.Equal([4, 1, 1], CountsOfNodes());
        Assert.Empty(Plan());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Rebalancing_packs_a_spread_cluster_and_then_rests(int seed)
    {
        var random = new Random(seed);
        _cluster.SetPacking(false);
        _cluster.AddNodes(string.Join(' ', Enumerable.Range(10, 20).Select(number => $"n{number}-")));
        for (var number = 0; number < 12; number++)
            _cluster.Start($"s{number}", random.Next(1, 9), random.Next(1, 4) * 0.25, random.Next(1, 4) * 0.5);
        _cluster.SetPacking(true);
        for (var plans = 0; Plan() is { Count: > 0 } moves; plans++)
        {
            Assert.InRange(plans, 0, 5);
            var before = CountsOfNodes().Count;
            _cluster.Move(moves);
            Assert.InRange(CountsOfNodes().Count, 3, before - 1);
        }
        var reserved = _cluster.State.Tasks.All.Where(task => task.IsWanted).Select(task => task.Spec.Spec.Resources.Reservations).ToList();
        var bound = Math.Max(reserved.Sum(one => one.NanoCpus) / 4e9, reserved.Sum(one => one.MemoryBytes) / (8.0 * (1 << 30)));
        Assert.InRange(CountsOfNodes().Count, bound, Math.Ceiling(bound) + 2);
        Assert.All(_cluster.State.Services.Values, service => Assert.InRange(
            _cluster.Places(service.Id).Split(' ').Length, Math.Min(3, (int)service.Spec.Replicated.Replicas), 20));
    }

    /// <summary>The sorted order is only a shortcut, so a preference without effect must not change the choices.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_shortcut_chooses_as_the_check_of_all_nodes_does(int seed)
    {
        string PlacesBy(string path)
        {
            var (cluster, random) = (new SizedCluster(), new Random(seed));
            cluster.SetPacking(true);
            for (var node = 0; node < 30; node++)
                cluster.AddNodes($"n{node:00}-", 4 + random.NextDouble(), 8 + random.NextDouble(), $"site{random.Next(seed)}");
            for (var number = 0; number < 40; number++)
                cluster.Start($"s{number}", random.Next(1, 7), random.Next(1, 4) * 0.3, random.Next(1, 4) * 0.7, change: Taking(path));
            return cluster.Places();
        }
        Assert.Equal(PlacesBy("tree"), PlacesBy("order"));
    }

    private static Action<Wire.ServiceSpec> On(string node) => spec => spec.Task.Placement = new() { Constraints = { $"node.id=={node}" } };

    private static Action<Wire.ServiceSpec>? Taking(string path) => path switch
    {
        "tree" => spec => spec.Task.Placement = new()
        {
            Preferences = { new Wire.PlacementPreference { Spread = new() { SpreadDescriptor = "node.labels.none" } } },
        },
        "affinity" => spec => spec.Labelled("skep.affinity.avoid=nobody"),
        _ => null,
    };

    private IReadOnlyList<PlannedMove> Plan() => RebalancePlan.Of(_cluster.State, _cluster.State.Services.Values, _cluster.Used);

    private List<int> CountsOfNodes() =>
    [
        .. _cluster.State.Tasks.All.Where(task => task.IsWanted).CountBy(task => task.NodeId).Select(node => node.Value).OrderDescending(),
    ];
}
