using Xunit;
using UpdateOrder = Skep.Wire.UpdateConfig.Types.UpdateOrder;

namespace Skep.UnitTests.Leader.Scheduling;

/// <summary>A task that is being replaced does not count against its successor's node, although its resources do.</summary>
public sealed class UpdateSpreadTests
{
    private readonly SizedCluster _cluster = new();

    private LoopHarness Loop => _cluster.Loop;

    [Fact]
    public void An_even_spread_survives_every_kind_of_update()
    {
        for (var seed = 0; seed < 120; seed++)
        {
            var (cluster, random) = (new SizedCluster(), new Random(seed));
            cluster.AddNodes("a b c");
            var each = random.Next(1, 4);
            var web = cluster.Start("web", 3 * each, cpus: random.Next(2) * 0.1, change: spec => spec.Update = new()
            {
                Parallelism = (ulong)random.Next(4),
                Order = random.Next(4) == 0 ? UpdateOrder.StopFirst : UpdateOrder.StartFirst,
            });
            var busy = $"node.id=={"abc"[random.Next(3)]}";
            cluster.Start("other", random.Next(5), cpus: 0, change: spec => spec.Task.Placement = new() { Constraints = { busy } });
            for (var round = 2; round < 5; round++)
            {
                cluster.Loop.Engines.Outcome = _ => random.Next(2) == 0 ? null : Wire.TaskState.Running;
                cluster.Loop.SetImage(web, $"app:{round}");
                for (var second = 0; second < 60; second++)
                {
                    if (random.Next(10) == 0)
                        cluster.Loop.ChangeLeader();
                    cluster.Loop.Engines.Wake();
                    cluster.Loop.Advance(TimeSpan.FromSeconds(1));
                }
                Assert.All(cluster.Loop.RunningTasksOf(web), task => Assert.Equal($"app:{round}", task.Image()));
                Assert.Equal((seed, $"a{each} b{each} c{each}"), (seed, cluster.Places(web)));
            }
        }
    }

    [Fact]
    public void An_update_still_spreads_to_new_nodes()
    {
        _cluster.AddNodes("a");
        var web = _cluster.Start("web", 3, cpus: 0, change: StartsFirst);
        _cluster.AddNodes("b c");
        Update(web);
        Assert.Equal("a1 b1 c1", _cluster.Places(web));
    }

    [Fact]
    public void The_resources_of_the_replaced_task_count()
    {
        _cluster.AddNodes("a");
        var web = _cluster.Start("web", 1, cpus: 3, change: StartsFirst);
        Update(web);
        Assert.Equal("app:1", Loop.RunningTasksOf(web).Single().Image());
    }

    [Theory]
    [InlineData("", "a1")]
    [InlineData("b", "b1")]
    public void The_limit_per_node_is_exceeded_by_a_successor_only_if_no_other_node_takes_it(string spare, string expected)
    {
        _cluster.AddNodes("a");
        var web = _cluster.Start("web", 1, cpus: 0, change: spec =>
        {
            StartsFirst(spec);
            spec.Task.Placement = new() { MaxReplicas = 1 };
        });
        if (spare.Length > 0)
            _cluster.AddNodes(spare);
        Update(web);
        Assert.Equal((expected, "app:2"), (_cluster.Places(web), Loop.RunningTasksOf(web)[0].Image()));
    }

    [Fact]
    public void A_task_whose_successor_was_given_up_counts_again()
    {
        _cluster.AddNodes("a b");
        var web = _cluster.Start("web", 1, cpus: 0, change: StartsFirst);
        Loop.Engines.Outcome = _ => null;
        Update(web);
        Loop.Engines.Outcome = _ => Wire.TaskState.Running;
        Loop.SetImage(web, "app:1");
        Loop.Advance(TimeSpan.FromMinutes(1));
        Loop.Scale(web, 2);
        Loop.Settle();
        Assert.Equal("a1 b1", _cluster.Places(web));
    }

    private static void StartsFirst(Wire.ServiceSpec spec) => spec.Update = new() { Parallelism = 1, Order = UpdateOrder.StartFirst };

    private void Update(string service)
    {
        Loop.SetImage(service, "app:2");
        Loop.Advance(TimeSpan.FromMinutes(1));
    }
}
