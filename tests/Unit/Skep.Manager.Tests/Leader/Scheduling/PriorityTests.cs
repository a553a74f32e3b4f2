using Skep.History;
using Skep.Leader;
using Skep.State;
using Skep.UnitTests.Leader.Automation;
using Skep.UnitTests.Leader.Namespaces;
using Xunit;

namespace Skep.UnitTests.Leader.Scheduling;

public sealed class PriorityTests
{
    private readonly SizedCluster _cluster = new();

    private LoopHarness Loop => _cluster.Loop;

    [Fact]
    public void Waiting_tasks_get_new_room_by_priority_whatever_their_age_or_number()
    {
        var (low, high) = (_cluster.Start("low", 2, cpus: 0.02), _cluster.Start("high", 200, cpus: 0.02, priority: 1));
        _cluster.AddNodes("a");
        Assert.Equal((0, 200), (Running(low), Running(high)));
        Assert.Empty(Evicted());
    }

    [Fact]
    public void A_task_evicts_the_fewest_and_both_services_record_it()
    {
        _cluster.AddNodes("a");
        _cluster.Start("small", 4, cpus: 1);
        _cluster.AddNodes("b");
        var batch = _cluster.Start("batch", 2, cpus: 2, priority: -5);
        Assert.Equal("b1", _cluster.Places(_cluster.Start("shop", 1, cpus: 2, priority: 100)));
        Assert.Equal(
            [
                "task batch.2 was evicted on b: shop has a higher priority (100 against -5)",
                "service shop evicted a task on b: batch has a lower priority (-5 against 100)",
            ],
            Loop.History().Where(line => line.Contains("evicted", StringComparison.Ordinal)));
        _cluster.AddNodes("c");
        Assert.Equal("b1 c1", _cluster.Places(batch));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_room_is_held_while_the_victims_stop_one_by_one(bool changesLeader)
    {
        _cluster.AddNodes("a");
        var batch = _cluster.Start("batch", 6, cpus: 1);
        Loop.Engines.HoldStops = true;
        var shop = _cluster.Start("shop", 1, cpus: 3, priority: 1);
        foreach (var victim in Loop.TasksOf(batch).Where(task => !task.IsWanted))
        {
            Assert.Equal((1, 0), (Running(batch), Running(shop)));
            if (changesLeader)
                Loop.ChangeLeader();
            Loop.Advance(TimeSpan.FromSeconds(7));
            Loop.Engines.End(victim.Id, Wire.TaskState.Shutdown);
            Loop.Settle();
        }
        Assert.Equal((1, 1, 3), (Running(batch), Running(shop), Evicted().Count));
        Assert.Equal(6, Loop.ActiveTasksOf(batch).Count);
    }

    [Fact]
    public void The_hold_ends_with_the_waiting_service()
    {
        _cluster.AddNodes("a");
        var batch = _cluster.Start("batch", 4, cpus: 1);
        Loop.Engines.HoldStops = true;
        Loop.RemoveService(_cluster.Start("shop", 1, cpus: 2, priority: 1));
        Loop.Engines.HoldStops = false;
        Loop.Engines.Wake();
        Loop.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal(4, Running(batch));
    }

    [Fact]
    public void A_victim_that_never_stops_is_not_waited_for_forever()
    {
        _cluster.AddNodes("a");
        _cluster.Start("batch", 4, cpus: 1);
        Loop.Engines.HoldStops = true;
        _cluster.Start("shop", 1, cpus: 1, priority: 1);
        Loop.Advance(TimeSpan.FromSeconds(60));
        Assert.Single(Evicted());
        Loop.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal(2, Evicted().Count);
    }

    [Theory]
    [InlineData(0, "quick.1")]
    [InlineData(50, "slow.1")]
    public void A_long_stop_period_is_waited_for_only_if_nothing_else_helps(int priorityOfQuick, string victim)
    {
        _cluster.AddNodes("a");
        _cluster.Start("quick", 1, cpus: 2, priority: priorityOfQuick);
        _cluster.Start("slow", 1, cpus: 2, priority: -9, change: spec => spec.Task.Container.StopGracePeriod = Specs.Seconds(3600));
        Loop.Engines.HoldStops = true;
        var shop = _cluster.Start("shop", 1, cpus: 2, priority: 10);
        Loop.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(victim, Evicted()[0]);
        Assert.Contains(Loop.Picture.Why(shop), problem => problem.Text.Contains("a has room once its stopping", StringComparison.Ordinal));
    }

    [Fact]
    public void The_long_stop_of_a_removed_service_holds_nobody_up_but_a_services_own_does()
    {
        _cluster.AddNodes("a");
        static void StopsSlowly(Wire.ServiceSpec spec) => spec.Task.Container.StopGracePeriod = Specs.Seconds(3600);
        var slow = _cluster.Start("slow", 1, cpus: 1, change: StopsSlowly);
        var shop = _cluster.Start("shop", 1, cpus: 1, priority: 9, change: StopsSlowly);
        _cluster.Start("batch", 2, cpus: 1);
        Loop.Engines.HoldStops = true;
        Loop.SetImage(shop, "app:2");
        Loop.RemoveService(slow);
        Loop.Settle();
        Assert.Empty(Evicted());
        _cluster.Start("api", 1, cpus: 1, priority: 5);
        Assert.Single(Evicted());
    }

    [Theory]
    [InlineData("equal")]
    [InlineData("volume")]
    [InlineData("bind")]
    [InlineData("own")]
    [InlineData("global")]
    [InlineData("pinned")]
    [InlineData("once")]
    [InlineData("required")]
    public void Some_tasks_are_never_evicted(string kind)
    {
        _cluster.AddNodes("a");
        var other = _cluster.Start("other", 1, cpus: 3, priority: kind == "equal" ? 10 : 0, change: spec =>
        {
            var mount = new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = "data", Target = "/data" };
            switch (kind)
            {
                case "volume": spec.Task.Container.Mounts.Add(mount); break;
                case "bind": spec.Task.Container.Mounts.Add(new Wire.Mount { Source = "/srv", Target = "/data" }); break;
                case "own": spec.Labelled("com.docker.stack.namespace=skep-edge"); break;
                case "global": spec.Global = new(); break;
                case "pinned": spec.Labelled("skep.rebalance=false"); break;
                case "once": spec.Task.Restart = new() { Condition = Wire.RestartPolicy.Types.RestartCondition.None }; break;
            }
        });
        _cluster.Start("shop", 1, cpus: 2, priority: 10,
            change: spec => spec.Labelled(kind == "required" ? "skep.affinity.require=other" : "a=b"));
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(1, Running(other));
        Assert.Empty(Evicted());
    }

    [Fact]
    public void Nothing_is_evicted_for_a_task_that_would_not_fit_anyway()
    {
        _cluster.AddNodes("a b");
        _cluster.Start("db", 2, cpus: 2, priority: 50);
        _cluster.Start("batch", 4, cpus: 1);
        _cluster.Start("shop", 1, cpus: 3, priority: 10);
        _cluster.Start("tied", 1, cpus: 1, priority: 10, change: spec => spec.Task.Placement = new() { Constraints = { "node.id==c" } });
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(Evicted());
    }

    [Fact]
    public void An_evicted_job_runs_again_without_using_up_its_retries()
    {
        _cluster.AddNodes("a");
        var job = _cluster.Start("report", 1, cpus: 4, priority: -1, change: spec =>
        {
            spec.ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 2 };
            spec.Task.Restart = new() { Condition = Wire.RestartPolicy.Types.RestartCondition.None };
        });
        var shop = _cluster.Start("shop", 1, cpus: 1);
        Assert.Equal((0, 1), (Running(job), Running(shop)));
        Loop.RemoveService(shop);
        Loop.Engines.Outcome = _ => Wire.TaskState.Complete;
        Loop.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(2, Loop.TasksOf(job).Count(task => task.IsDone));
    }

    [Fact]
    public void A_global_service_evicts_on_each_node()
    {
        _cluster.AddNodes("a b");
        _cluster.Start("batch", 8, cpus: 1);
        Assert.Equal("a1 b1", _cluster.Places(_cluster.Start("agent", 1, cpus: 1, priority: 1, change: spec => spec.Global = new())));
        Assert.Equal(2, Evicted().Count);
    }

    [Fact]
    public void A_generic_resource_is_freed_too()
    {
        Wire.GenericResource Gpus(long count) => new() { DiscreteResourceSpec = new() { Kind = "gpu", Value = count } };
        _cluster.AddNodes("a");
        Loop.UpdateNode("a", node => node.Description.Resources.Generic.Add(Gpus(2)));
        var cpu = _cluster.Start("cpu", 1, cpus: 1, priority: -9);
        var gpu = _cluster.Start("gpu", 2, cpus: 1, change: spec => spec.Task.Resources.Reservations.Generic.Add(Gpus(1)));
        var model = _cluster.Start("model", 1, cpus: 1, priority: 1, change: spec => spec.Task.Resources.Reservations.Generic.Add(Gpus(1)));
        Assert.Equal((1, 1, 1), (Running(cpu), Running(gpu), Running(model)));
    }

    [Fact]
    public void A_new_label_counts_for_tasks_that_already_wait_or_run()
    {
        _cluster.AddNodes("a");
        var (batch, shop) = (_cluster.Start("batch", 1, cpus: 4), _cluster.Start("shop", 1, cpus: 1));
        Loop.UpdateService(batch, spec => spec.Labelled("skep.priority=-1"));
        Loop.Settle();
        Assert.Equal((0, 1), (Running(batch), Running(shop)));
    }

    [Fact]
    public void A_stop_first_update_waits_for_its_own_room()
    {
        _cluster.AddNodes("a");
        var shop = _cluster.Start("shop", 2, cpus: 1, priority: 1);
        _cluster.Start("batch", 5, cpus: 1);
        Loop.SetImage(shop, "app:2");
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(["app:2", "app:2"], Loop.RunningTasksOf(shop).Select(task => task.Image()));
        Assert.Empty(Evicted());
    }

    [Theory]
    [InlineData("high")]
    [InlineData("1.5")]
    [InlineData("1001")]
    [InlineData("")]
    public void An_invalid_priority_is_refused(string value) => Assert.Contains(
        "specify a whole number from -1000 to 1000",
        Assert.Throws<ControlException>(() => _cluster.Start("web", 1, 1, change: spec => spec.Labelled($"skep.priority={value}"))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_namespace_has_a_cap_that_also_binds_what_is_deployed()
    {
        _cluster.AddNodes("a");
        Loop.PutNamespace("red", _ => { });
        Assert.EndsWith("skep namespace update red --max-priority 5",
            Assert.Throws<ControlException>(() => _cluster.Start("web@red", 1, cpus: 4, priority: 5)).Message, StringComparison.Ordinal);
        Loop.PutNamespace("red", spec => spec.MaxPriority = 5);
        var (web, shop) = (_cluster.Start("web@red", 1, cpus: 4, priority: 5), _cluster.Start("shop", 1, cpus: 1, priority: 3));
        Assert.Equal((1, 0), (Running(web), Running(shop)));
        Loop.PutNamespace("red", spec => spec.MaxPriority = 0);
        Loop.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal((0, 1), (Running(web), Running(shop)));
        var entry = Decisions.Of(_cluster.State.Services[web]).Single();
        Assert.Equal("another team's service has a higher priority (3 against 0)", entry.Within("red").Why);
        Assert.Null(entry.Within("red").Other);
    }

    /// <summary>The oracle tries every subset of every node's tasks.</summary>
    [Fact]
    public void No_smaller_set_of_victims_exists()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            var (cluster, random) = (new SizedCluster(), new Random(seed));
            cluster.AddNodes("a b");
            for (var number = 0; number < 20; number++)
                cluster.Start($"s{number}", 1, random.Next(1, 9) * 0.125, random.Next(1, 9) * 0.25);
            var need = SizedCluster.Size(random.Next(1, 8) * 0.5, random.Next(1, 8));
            var fewest = cluster.State.Nodes.Keys.Min(node =>
            {
                var sizes = cluster.State.Tasks.OnNode(node).Select(task => task.Spec.Spec.Resources.Reservations).ToList();
                return Enumerable.Range(0, 1 << sizes.Count).Select(set => sizes.Where((_, index) => (set >> index) % 2 == 0).ToList())
                    .Where(left => left.Sum(one => one.NanoCpus) + need.NanoCpus <= 4e9
                        && left.Sum(one => one.MemoryBytes) + need.MemoryBytes <= 8L << 30)
                    .Min(left => sizes.Count - left.Count);
            });
            var shop = cluster.Start("shop", 1, 0, priority: 1, change: spec => spec.Task.Resources.Reservations = need);
            Assert.Equal((seed, 1, fewest), (seed, cluster.Loop.RunningTasksOf(shop).Count, EvictedIn(cluster.Loop).Count));
        }
    }

    [Fact]
    public void A_full_cluster_that_loses_a_node_evicts_no_task_twice()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var (cluster, random) = (new SizedCluster(), new Random(seed));
            cluster.SetPacking(seed % 2 == 0);
            cluster.AddNodes("a b c d e f");
            var shop = cluster.Start("shop", 6, cpus: 1 + (random.Next(3) * 0.5), priority: 100);
            foreach (var priority in (int[])[50, 20, 0, -20])
                cluster.Start($"p{priority}", priority < 0 ? 20 : random.Next(2, 5), cpus: random.Next(1, 5) * 0.3, priority: priority);
            cluster.Loop.Changes.Clear();
            cluster.Loop.Engines.HoldStops = true;
            cluster.Loop.LoseNode(cluster.Loop.RunningTasksOf(shop)[0].NodeId);
            // Containers take up to their stop period of 10 s.
            for (var second = 0; second < 90; second++)
            {
                cluster.Loop.Advance(TimeSpan.FromSeconds(1));
                foreach (var task in cluster.State.Tasks.All.Where(task => task is { IsWanted: false, IsTerminal: false }).ToList())
                {
                    if (!cluster.Loop.Engines.Dead.Contains(task.NodeId)
                        && random.Next(10) < (cluster.Loop.Now - task.UpdatedAt).TotalSeconds)
                        cluster.Loop.Engines.End(task.Id, Wire.TaskState.Shutdown);
                }
                Assert.True(second < 15 || cluster.Loop.RunningTasksOf(shop).Count == 6, $"seed {seed}: the shop waits");
            }
            Assert.Equal((seed, ""), (seed, string.Join(' ', EvictedIn(cluster.Loop).CountBy(name => name).Where(one => one.Value > 1))));
        }
    }

    [Fact]
    public void An_eviction_during_a_slow_scale_down_leaves_no_extra_task()
    {
        var cluster = new SizedCluster(budget: 20);
        cluster.AddNodes("a");
        var batch = cluster.Start("batch", 400, cpus: 0.01);
        cluster.Loop.Engines.HoldStops = true;
        cluster.Loop.Scale(batch, 5);
        cluster.Start("shop", 1, cpus: 3.9, priority: 1);
        Assert.Equal(5, cluster.Loop.ActiveTasksOf(batch).Count);
    }

    [Theory]
    [InlineData(1ul)]
    [InlineData(2ul)]
    [InlineData(3ul)]
    public void A_start_first_update_that_replaces_another_needs_room_for_only_one_task(ulong interruptedSlot)
    {
        _cluster.AddNodes("a b c d");
        var web = _cluster.Start("web", 3, cpus: 4,
            change: spec => spec.Update = new() { Parallelism = 1, Order = Wire.UpdateConfig.Types.UpdateOrder.StartFirst });
        Loop.Engines.Outcome = task => task.Slot == interruptedSlot ? null : Wire.TaskState.Running;
        Loop.SetImage(web, "web:2");
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(4, Loop.ActiveTasksOf(web).Count(task => task.NodeId.Length > 0));

        Loop.SetImage(web, "web:3");
        Loop.Engines.Outcome = _ => Wire.TaskState.Running;
        Loop.Engines.Wake();
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(["web:3", "web:3", "web:3"], Loop.RunningTasksOf(web).Select(task => task.Spec.Spec.Container.Image));
    }

    private static List<string> EvictedIn(LoopHarness loop) =>
    [
        .. loop.Changes.OfType<ServiceChange>().Where(change => change.New is not null)
            .SelectMany(change => Decisions.Of(change.New!, change.Old)).Where(entry => entry.What == "was evicted")
            .Select(entry => entry.Name),
    ];

    private List<string> Evicted() => EvictedIn(Loop);

    private int Running(string serviceId) => Loop.RunningTasksOf(serviceId).Count;
}
