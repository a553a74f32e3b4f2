using Skep.Operations;
using Skep.Simulation.Deployments.Lifecycle;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>skep apply --watch empties machines. ./test simulate day runs a whole day.</summary>
public sealed class ConsolidationTests
{
    private static readonly TimeSpan s_shortDay = TimeSpan.FromHours(3);

    /// <summary>Each of its moves takes two minutes.</summary>
    private static readonly SizedService s_web = new("web", Cpus: 1, GiB: 1) { MonitorSeconds = 120 };

    private readonly AutoscaledCluster _cluster = new(seed: 1);

    private string Machines => string.Join(' ', _cluster.Cloud.Machines.Select(machine => machine.Name).Order(StringComparer.Ordinal));

    private List<Wire.Node> Marked => [.. _cluster.Cluster.State.Nodes.Values.Where(Leader.Rebalancing.ConsolidationPlan.IsEmptying)];

    [Theory]
    [Trait("Category", "slow")]
    [InlineData(false)]
    [InlineData(true)]
    public void The_machines_follow_a_load_that_triples_and_falls(bool packs)
    {
        var day = new AutoscaledDay(seed: 1, s_shortDay, consolidates: true, packs).Run();
        Assert.Null(day.Failure);
        Assert.All([day.Excess, day.FallingExcess], excess => Assert.InRange(excess, -0.2, 0.15));
        Assert.InRange(day.Destroyed, day.Bought - 1, day.Bought);
        Assert.NotEqual(0, day.Moves);
    }

    [Fact]
    public void Without_the_option_no_task_moves()
    {
        var cluster = new AutoscaledCluster(seed: 1) { Consolidates = false };
        Assert.Null(cluster.Run(TimeSpan.FromHours(1), async () =>
        {
            await GrowAndShrinkAsync(cluster, replicas: 4);
            await cluster.Loop.Delay(TimeSpan.FromMinutes(20));
        }));
        Assert.Equal(4, cluster.Cloud.Machines.Count);
    }

    [Fact]
    public void A_node_is_given_back_to_waiting_tasks_before_a_machine_is_bought() => Tell(async () =>
    {
        await GrowAndShrinkAsync(_cluster, replicas: 6);
        await UntilAsync(() => Marked.Count == 2);
        await _cluster.ScaleAsync(s_web, 14);
        await _cluster.Loop.Delay(TimeSpan.FromMinutes(5));
        Assert.Equal(("w1 w2 w3 w4", 14, 0), (Machines, _cluster.RunningOf(s_web), Marked.Count));
    });

    [Fact]
    public void A_pause_gives_the_nodes_back() => Tell(async () =>
    {
        await GrowAndShrinkAsync(_cluster, replicas: 6);
        await UntilAsync(() => Marked.Count == 2);
        await _cluster.RunAsync(async context =>
        {
            using var api = context.OpenApi($"{_cluster.Datacenter.Servers[0].Target}", null);
            await ClusterSettings.SetAsync(api, Wire.AutomationLabels.Paused, true, default);
        });
        await _cluster.Loop.Delay(TimeSpan.FromMinutes(10));
        Assert.Equal(("w1 w2 w3 w4", 6, 0), (Machines, _cluster.RunningOf(s_web), Marked.Count));
    });

    [Fact]
    public void The_next_watch_finishes_what_an_interrupted_one_began() => Tell(async () =>
    {
        using var interruption = new CancellationTokenSource();
        await GrowAndShrinkAsync(_cluster, replicas: 6, interruption.Token);
        await UntilAsync(() => Marked.Count == 2);
        Interrupt(interruption);
        await _cluster.Loop.Delay(TimeSpan.FromMinutes(15));
        Assert.Equal("w1 w2 w3 w4", Machines);
        Assert.DoesNotContain(Marked.SelectMany(node => _cluster.Cluster.State.Tasks.OnNode(node.Id)), task => task.IsWanted);
        _cluster.StartWatch();
        await _cluster.Loop.Delay(TimeSpan.FromSeconds(30));
        Assert.Equal(("w1 w2", 6), (Machines, _cluster.RunningOf(s_web)));
    });

    [Fact]
    public void Apply_gives_the_nodes_back_once_their_group_no_longer_consolidates() => Tell(async () =>
    {
        using var interruption = new CancellationTokenSource();
        await GrowAndShrinkAsync(_cluster, replicas: 6, interruption.Token);
        await UntilAsync(() => Marked.Count == 2);
        Interrupt(interruption);
        await _cluster.ApplyAsync(text => text);
        Assert.Equal(2, Marked.Count);
        await _cluster.ApplyAsync(text => text.Replace("consolidate: True", "", StringComparison.Ordinal));
        Assert.Empty(Marked);
    });

    [Fact]
    public void No_task_moves_to_a_machine_of_the_same_batch() => Tell(async () =>
    {
        await GrowAndShrinkAsync(_cluster, replicas: 4);
        await _cluster.Loop.Delay(TimeSpan.FromMinutes(10));
        Assert.Equal(("w1 w2", 16 + 2), (Machines, _cluster.Cluster.Containers.Count));
    });

    [Fact]
    public void The_dry_run_names_the_moves_and_changes_nothing() => Tell(async () =>
    {
        using var interruption = new CancellationTokenSource();
        await GrowAndShrinkAsync(_cluster, replicas: 8, interruption.Token);
        Interrupt(interruption);
        await _cluster.Loop.Delay(TimeSpan.FromSeconds(30));
        var rows = await _cluster.DryRunAsync();
        Assert.Equal([(2, ""), (0, "without it, the other nodes would need 100% of their CPUs, and the headroom allows 80%")],
            rows.Select(row => (row.Moves.Count, row.Obstacle)));
        await _cluster.Loop.Delay(TimeSpan.FromMinutes(5));
        Assert.Equal(("w1 w2 w3 w4", 0), (Machines, Marked.Count));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_machine_with_the_volume_of_a_stopped_service_stays_active_and_another_one_goes(bool isMarked) => Tell(async () =>
    {
        await GrowAndShrinkAsync(_cluster, replicas: 4);
        await UntilAsync(() => !isMarked || Marked.Count == 2);
        await _cluster.Datacenter.Api.SendAsync(new("POST", "/services/create", """
            {
              "Name": "db",
              "Mode": { "Replicated": { "Replicas": 0 } },
              "TaskTemplate": { "ContainerSpec": { "Image": "db", "Mounts": [{ "Type": "volume", "Source": "data", "Target": "/data" }] } }
            }
            """));
        _cluster.Cluster.Hosts.Single(host => host.Name == "w4").EnsureVolume("data").Writes.Add("rows");
        await _cluster.Loop.Delay(TimeSpan.FromMinutes(15));
        Assert.Equal(("w1 w2 w4", 0), (Machines, Marked.Count));
        Assert.Equal(!isMarked, _cluster.Cluster.Containers.Exists(container => container is { IsRunning: true, Host.Name: "w4" }));
    });

    /// <summary>Leaves four machines, each with some of the replicas.</summary>
    private static async Task GrowAndShrinkAsync(AutoscaledCluster cluster, int replicas, CancellationToken cancellation = default)
    {
        using var growth = new CancellationTokenSource();
        cluster.StartWatch(growth.Token);
        await cluster.ScaleAsync(s_web, 16);
        await cluster.Loop.Delay(TimeSpan.FromMinutes(3));
        Assert.Equal(16, cluster.RunningOf(s_web));
        // A watch that looks while the tasks stop finds one machine spare before the other, and empties them in turn.
        Interrupt(growth);
        await cluster.ScaleAsync(s_web, replicas);
        await cluster.Loop.Delay(TimeSpan.FromSeconds(15));
        cluster.StartWatch(cancellation);
    }

    /// <summary>CancelAsync would leave the simulation's thread.</summary>
    private static void Interrupt(CancellationTokenSource watch) => watch.Cancel();

    private async Task UntilAsync(Func<bool> isTrue)
    {
        while (!isTrue())
            await _cluster.Loop.Delay(TimeSpan.FromSeconds(1));
    }

    private void Tell(Func<Task> story) => Assert.Null(_cluster.Run(TimeSpan.FromHours(1), story));
}
