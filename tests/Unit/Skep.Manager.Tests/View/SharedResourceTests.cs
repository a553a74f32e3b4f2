using Skep.State;
using Skep.UnitTests.Leader;
using Skep.UnitTests.Leader.Allocation;
using Skep.UnitTests.Leader.Automation;
using Skep.UnitTests.Leader.Scheduling;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>What skep status and skep why say when addresses or the room on nodes run out.</summary>
public sealed class SharedResourceTests
{
    private readonly SizedCluster _cluster = new();

    private LoopHarness Loop => _cluster.Loop;

    [Fact]
    public void A_full_address_pool_is_one_problem_that_names_its_holders()
    {
        _cluster.AddNodes("a");
        var cluster = Loop.State.Cluster!.Clone();
        cluster.DefaultAddressPool.Add("172.16.0.0/22");
        Loop.Emit(new Mutation { PutCluster = new() { Cluster = cluster } });
        Loop.AddNetwork("large", "172.16.2.0/23");
        Loop.AddNetwork("small", "172.16.0.0/28");
        Assert.Empty(Loop.Picture.HealthReport.Problems);

        var last = Loop.AddNetwork("last");
        var full = Assert.Single(Loop.Picture.HealthReport.Problems);
        Assert.Equal(("address-pool-full", Severity.Warning), (full.Cause.Name, full.Severity));
        Assert.Equal("The address pool 172.16.0.0/22 has no subnet left for a new network: "
            + "network large has 50%, network last has 25%, network small has 25%.", full.Text);

        var late = Loop.AddNetwork("late");
        var web = _cluster.Start("web", 1, cpus: 0,
            change: spec => spec.Task.Networks.Add(new Wire.NetworkAttachmentConfig { Target = late }));
        Loop.Advance(TimeSpan.FromMinutes(1));
        var harmful = Assert.Single(Loop.Picture.HealthReport.Problems);
        Assert.Equal((full.Cause, full.Text, Severity.Critical), (harmful.Cause, harmful.Text, harmful.Severity));
        Assert.Equal(["web"], harmful.Applications);
        Assert.Contains("network large has 50%", Loop.Picture.Why(web).Single(problem => problem.Cause == full.Cause).Text);

        Loop.RemoveNetwork(last);
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("a1", _cluster.Places(web));
    }

    [Fact]
    public void A_full_network_names_the_projects_that_hold_its_addresses()
    {
        _cluster.AddNodes("a");
        var shared = Loop.AddNetwork("shared", "172.16.0.0/28");
        foreach (var (name, replicas) in ((string, int)[])[("shop_web", 4), ("shop_db", 3), ("blog_web", 5)])
        {
            _cluster.Start(name, replicas, cpus: 0, change: spec =>
            {
                spec.Labelled($"com.docker.stack.namespace={name[..4]}");
                spec.Task.Networks.Add(new Wire.NetworkAttachmentConfig { Target = shared });
            });
        }

        var full = Assert.Single(Loop.Picture.HealthReport.Problems, problem => problem.Cause == Cause.NetworkFull);
        Assert.EndsWith("\n    Of its 13 addresses, project shop has 9, project blog has 3", full.Text);
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(5, false)]
    public void An_update_without_room_is_advised_to_stop_first_only_if_that_helps(double newCpus, bool helps)
    {
        _cluster.AddNodes("a");
        var web = _cluster.Start("web", 1, cpus: 2,
            change: spec => spec.Update = new() { Parallelism = 1, Order = Wire.UpdateConfig.Types.UpdateOrder.StartFirst });
        Loop.UpdateService(web, spec => spec.Task.Resources.Reservations = SizedCluster.Size(newCpus, 0));
        Loop.Advance(TimeSpan.FromMinutes(1));

        var commands = Waiting(web).Remedy.Commands.Select(command => command.Line).ToList();
        Assert.Equal(helps ? ["docker service update --update-order stop-first web", "order: stop-first"] : [], commands);
        if (!helps)
            return;
        Loop.UpdateService(web, spec => spec.Update.Order = Wire.UpdateConfig.Types.UpdateOrder.StopFirst);
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(3e9, Assert.Single(Loop.RunningTasksOf(web)).Spec.Spec.Resources.Reservations.NanoCpus);
    }

    [Theory]
    [InlineData(5, "db.1 reserves 3 CPUs (not evicted, because it has data in /data)")]
    [InlineData(0, "db.1 reserves 3 CPUs")]
    public void A_waiting_service_is_told_why_it_evicts_no_task_of_lower_priority(int priority, string ending)
    {
        _cluster.AddNodes("a");
        _cluster.Start("db", 1, cpus: 3, change: spec =>
            spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Bind, Source = "/srv", Target = "/data" }));

        Assert.EndsWith(ending, Waiting(_cluster.Start("shop", 1, cpus: 2, priority: priority)).Text);
    }

    private Problem Waiting(string service) => Loop.Picture.Why(service).Single(problem => problem.Cause == Cause.NoSuitableNode);
}
