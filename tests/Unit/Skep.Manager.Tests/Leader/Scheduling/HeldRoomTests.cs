using Skep.Docker;
using Skep.Leader;
using Skep.State;
using Skep.UnitTests.Leader.Automation;
using Skep.UnitTests.Leader.Namespaces;
using Xunit;
using FailureAction = Skep.Wire.UpdateConfig.Types.FailureAction;

namespace Skep.UnitTests.Leader.Scheduling;

/// <summary>A service that is paused for its data, or updated stop-first, keeps its room. Every node has 4 CPUs.</summary>
public sealed class HeldRoomTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly SizedCluster _cluster = new();

    public HeldRoomTests() => _cluster.AddNodes("a");

    private LoopHarness Loop => _cluster.Loop;

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(100, true)]
    public void A_paused_database_keeps_its_room(int priorityOfOther, bool changesLeader)
    {
        var db = _cluster.Start("db", 1, cpus: 3, change: HasVolume);
        var other = _cluster.Start("other", 2, cpus: 2, priority: priorityOfOther);
        Pause(db);
        if (changesLeader)
            Loop.ChangeLeader();
        Loop.Advance(Hour);
        Assert.Equal(0, Running(other));
        Assert.Equal(1, Running(_cluster.Start("small", 1, cpus: 1)));
        Resume(db);
        Assert.Equal((1, 0), (Running(db), Running(other)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_room_is_free_when_the_pause_ends_without_tasks_or_the_service_is_removed(bool isRemoved)
    {
        var db = _cluster.Start("db", 1, cpus: 3, change: HasVolume);
        var other = _cluster.Start("other", 1, cpus: 3);
        Pause(db);
        Assert.Equal(0, Running(other));
        if (isRemoved)
            Loop.RemoveService(db);
        else
            Resume(db, replicas: 0);
        Loop.Settle();
        Assert.Equal(1, Running(other));
    }

    [Fact]
    public void A_service_that_cannot_use_its_room_after_the_pause_gives_it_up()
    {
        var db = _cluster.Start("db", 1, cpus: 3, change: HasVolume);
        var other = _cluster.Start("other", 1, cpus: 3);
        Pause(db);
        Loop.UpdateService(db, spec => spec.Task.Placement = new() { Constraints = { "node.id==gone" } });
        Resume(db);
        Assert.Equal(0, Running(other));
        Loop.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(1, Running(other));
    }

    [Fact]
    public void A_move_holds_both_nodes_while_its_command_may_move_back()
    {
        var db = _cluster.Start("db", 1, cpus: 3, change: HasVolume);
        _cluster.AddNodes("b");
        var lease = TakeLease("data.data.lease");
        Pause(db, to: "b");
        var other = _cluster.Start("other", 2, cpus: 3);
        Assert.Equal(0, Running(other));
        Loop.UpdateService(db, spec => spec.Task.Placement = new() { Constraints = { "node.id==b" } });
        Resume(db);
        Loop.Advance(TimeSpan.FromSeconds(40));
        Assert.Equal(("b1", ""), (_cluster.Places(db), _cluster.Places(other)));
        Release(lease);
        Assert.Equal("a1", _cluster.Places(other));
    }

    [Fact]
    public void The_trial_of_a_repeated_move_may_use_the_room_of_its_service()
    {
        var db = _cluster.Start("db", 1, cpus: 3, change: HasVolume);
        Pause(db);
        Assert.Equal(1, Running(_cluster.Start("try", 1, cpus: 3, change: spec => spec.Labelled($"{VolumeLabels.TrialOf}={db}"))));
    }

    [Fact]
    public void Host_ports_and_generic_resources_are_held_too()
    {
        Loop.UpdateNode("a", node => node.Description.Resources.Generic.Add(Given.Named("gpu", "one")));
        static void HasGpu(Wire.ServiceSpec spec) => spec.Task.Resources.Reservations.Generic.Add(Given.Count("gpu", 1));
        static void HasPort(Wire.ServiceSpec spec) => spec.Endpoint = new()
        {
            Ports = { new Wire.PortConfig { TargetPort = 80, PublishedPort = 80, PublishMode = Wire.PortConfig.Types.PublishMode.Host } },
        };
        var db = _cluster.Start("db", 1, cpus: 0, change: (Action<Wire.ServiceSpec>)HasGpu + HasPort);
        var model = _cluster.Start("model", 1, cpus: 0, change: HasGpu);
        Pause(db);
        Assert.Equal(0, Running(model));
        var web = Loop.CreateService(Specs.Replicated("web", 1, HasPort));
        Loop.Settle();
        Resume(db);
        Assert.Equal((1, 0, 0), (Running(db), Running(model), Running(web)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_update_that_finds_no_room_can_be_rolled_back(bool isGlobal)
    {
        var db = _cluster.Start("db", 1, cpus: 3, change: isGlobal ? spec => spec.Global = new() : null);
        var other = _cluster.Start("other", 1, cpus: 2);
        Reserve(db, 5);
        Loop.ChangeLeader();
        Loop.Advance(Hour);
        Assert.Equal((0, 0), (Running(db), Running(other)));
        Reserve(db, 3);
        Assert.Equal((1, 0), (Running(db), Running(other)));
    }

    [Fact]
    public void An_update_to_less_frees_the_rest_when_it_has_completed()
    {
        var db = _cluster.Start("db", 1, cpus: 3, change: spec => spec.Update = new() { FailureAction = FailureAction.Rollback });
        var other = _cluster.Start("other", 1, cpus: 2);
        Reserve(db, 1);
        Loop.Engines.Fail(Loop.RunningTasksOf(db)[0].Id);
        Loop.Advance(Hour);
        Assert.Equal((3e9, 0), (Loop.RunningTasksOf(db).Single().Spec.Spec.Resources.Reservations.NanoCpus, Running(other)));
        Reserve(db, 1);
        Loop.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal((1, 1), (Running(db), Running(other)));
    }

    [Fact]
    public void More_and_smaller_replicas_fit_into_the_held_room()
    {
        var web = _cluster.Start("web", 2, cpus: 2, change: spec => spec.Update = new() { Parallelism = 0 });
        Loop.UpdateService(web, spec => (spec.Replicated.Replicas, spec.Task.Resources.Reservations) = (4, SizedCluster.Size(1, 0)));
        Loop.Settle();
        Assert.Equal(4, Running(web));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deployment_holds_the_room_until_it_ends_or_is_killed(bool isKilled)
    {
        var db = _cluster.Start("shop_db", 1, cpus: 3, change: spec => Deploy(spec, "1"));
        var unchanged = _cluster.Start("shop_batch", 1, cpus: 2, change: spec => Deploy(spec, "1"));
        var lease = TakeLease("shop.project.lease");
        Reserve(db, 1, spec => Deploy(spec, "2"));
        Loop.Advance(TimeSpan.FromSeconds(40));
        Assert.Equal(0, Running(unchanged));
        if (isKilled)
            Loop.Advance(TimeSpan.FromSeconds(30));
        else
            Release(lease);
        Assert.Equal(1, Running(unchanged));
    }

    [Fact]
    public void A_deployment_can_give_one_services_room_to_another_and_take_that_back()
    {
        var db = _cluster.Start("shop_db", 1, cpus: 4, change: spec => Deploy(spec, "1"));
        var stranger = _cluster.Start("blog", 1, cpus: 2);
        TakeLease("shop.project.lease");
        var web = _cluster.Start("shop_web", 1, cpus: 2, change: spec => Deploy(spec, "2"));
        Reserve(db, 2, spec => Deploy(spec, "2"));
        Assert.Equal(0, Running(web));
        Loop.Advance(TimeSpan.FromSeconds(6));
        Assert.Equal((1, 1), (Running(db), Running(web)));
        Reserve(db, 4);
        Loop.RemoveService(web);
        Loop.Settle();
        Assert.Equal((1, 0), (Running(db), Running(stranger)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_renamed_database_passes_its_room_to_its_successor_and_gets_it_back(bool changesLeader)
    {
        var inShop = (Action<Wire.ServiceSpec>)HasVolume + (spec => Deploy(spec, "1"));
        var db = _cluster.Start("shop_db", 1, cpus: 3, change: inShop);
        var unchanged = _cluster.Start("shop_web", 1, cpus: 3, change: spec => Deploy(spec, "1"));
        var stranger = _cluster.Start("blog", 1, cpus: 3);
        Loop.Advance(TimeSpan.FromSeconds(1));
        var lease = TakeLease("shop.project.lease");
        Remove(db);
        if (changesLeader)
            Loop.ChangeLeader();
        Loop.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal((0, 0), (Running(unchanged), Running(stranger)));
        Assert.Contains("shop_db holds 3 CPUs", Why(stranger), StringComparison.Ordinal);
        var pg = _cluster.Start("shop_pg", 1, cpus: 3, change: inShop);
        Assert.Equal(1, Running(pg));
        Remove(pg);
        db = _cluster.Start("shop_db", 1, cpus: 3, change: inShop);
        Release(lease);
        Assert.Equal((1, 0, 0), (Running(db), Running(unchanged), Running(stranger)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_room_of_a_removed_database_is_free_when_its_command_has_ended(bool isKilled)
    {
        var db = _cluster.Start("shop_db", 1, cpus: 3, change: (Action<Wire.ServiceSpec>)HasVolume + (spec => Deploy(spec, "1")));
        var stranger = _cluster.Start("blog", 1, cpus: 3);
        var lease = TakeLease("shop.project.lease");
        Remove(db);
        Loop.Advance(TimeSpan.FromSeconds(40));
        Assert.Equal(0, Running(stranger));
        if (isKilled)
            Loop.Advance(TimeSpan.FromSeconds(30));
        else
            Release(lease);
        Assert.Equal(1, Running(stranger));
    }

    [Fact]
    public void Freeing_the_room_after_a_deployment_is_no_update_of_the_service()
    {
        var db = _cluster.Start("shop_db", 1, cpus: 3, change: spec => Deploy(spec, "1"));
        var lease = TakeLease("shop.project.lease");
        Reserve(db, 1, spec => Deploy(spec, "2"));
        Loop.Advance(TimeSpan.FromSeconds(40));
        var held = Loop.State.Services[db];
        Release(lease);
        var freed = Loop.State.Services[db];
        Assert.Equal((1, 0), (held.Automation.HeldRoom.Count, freed.Automation.HeldRoom.Count));
        Assert.Equal(held.Meta.UpdatedAt, freed.Meta.UpdatedAt);
    }

    [Fact]
    public void Two_services_of_a_stack_can_swap_their_nodes()
    {
        _cluster.AddNodes("b");
        static Action<Wire.ServiceSpec> On(string node) => spec =>
            spec.Labelled($"{DockerLabels.Stack}=shop").Task.Placement = new() { Constraints = { $"node.id=={node}" } };
        var (one, two) = (_cluster.Start("one", 1, cpus: 3, change: On("a")), _cluster.Start("two", 1, cpus: 3, change: On("b")));
        var stranger = _cluster.Start("blog", 1, cpus: 3);
        Loop.UpdateService(one, On("b"));
        Loop.Settle();
        Loop.UpdateService(two, On("a"));
        Loop.Settle();
        Assert.Equal(("b1", "a1", ""), (_cluster.Places(one), _cluster.Places(two), _cluster.Places(stranger)));
    }

    [Fact]
    public void A_service_of_the_same_stack_waits_for_its_own_room_rather_than_take_anothers()
    {
        _cluster.AddNodes("b");
        var db = _cluster.Start("shop_db", 1, cpus: 3, change: spec => Deploy(spec, "1"));
        var cache = _cluster.Start("shop_cache", 1, cpus: 3, change: spec => Deploy(spec, "1"));
        Reserve(db, 5, spec => Deploy(spec, "2"));
        Reserve(cache, 3.5, spec => Deploy(spec, "2"));
        Assert.Equal("b1", _cluster.Places(cache));
    }

    [Fact]
    public void Held_room_is_evicted_task_by_task_and_only_when_nothing_less_important_helps()
    {
        var web = _cluster.Start("web", 4, cpus: 1, priority: 5);
        _cluster.AddNodes("b");
        var batch = _cluster.Start("batch", 2, cpus: 4);
        Loop.UpdateService(web, spec => spec.Labelled($"{VolumeLabels.DataRollback}=1,4,").Replicated.Replicas = 0);
        Assert.Equal("b1", _cluster.Places(_cluster.Start("big", 1, cpus: 4, priority: 9)));
        Assert.Equal("a1", _cluster.Places(_cluster.Start("small", 1, cpus: 1, priority: 9)));
        Assert.Contains("service web lost room that it held on a: small has a higher priority (9 against 5)", Loop.History());
        Assert.Equal(0, Running(_cluster.Start("equal", 1, cpus: 1, priority: 5)));
        Loop.UpdateService(web, spec => spec.Replicated.Replicas = 4);
        Loop.Settle();
        Assert.Equal((3, 0), (Running(web), Running(batch)));
    }

    [Fact]
    public void An_evicted_task_takes_its_held_room_with_it()
    {
        var web = _cluster.Start("web", 4, cpus: 1, change: spec => spec.Update = new() { Parallelism = 1, Delay = Specs.Seconds(7200) });
        Loop.SetImage(web, "app:2");
        Loop.Advance(TimeSpan.FromMinutes(1));
        var shop = _cluster.Start("shop", 1, cpus: 1, priority: 9);
        Assert.Equal((3, 1), (Running(web), Running(shop)));
    }

    [Fact]
    public void A_pause_keeps_the_quota_and_updates_cannot_hold_more_than_it()
    {
        _cluster.AddNodes("b");
        Loop.PutNamespace("red", spec => spec.NanoCpus = 4_000_000_000);
        static void Limited(Wire.ServiceSpec spec) => spec.Task.Resources.Limits = SizedCluster.Size(0.1, 1);
        static void Stuck(Wire.ServiceSpec spec) => spec.Task.Placement = new() { Constraints = { "node.id==gone" } };
        var db = _cluster.Start("db@red", 1, cpus: 3, change: Limited);
        Pause(db);
        Assert.Throws<ControlException>(() => _cluster.Start("web@red", 1, cpus: 3, change: Limited));
        Resume(db);
        Reserve(db, 0.1, Stuck);
        Reserve(_cluster.Start("web@red", 1, cpus: 3, change: Limited), 0.1, Stuck);
        Assert.Equal("b1", _cluster.Places(_cluster.Start("blog", 2, cpus: 3)));
    }

    [Fact]
    public void Why_names_the_tasks_and_the_stopped_services_that_have_the_room()
    {
        var db = _cluster.Start("db", 1, cpus: 2, change: HasVolume);
        _cluster.Start("web", 2, cpus: 0.5);
        _cluster.Start("memory", 1, cpus: 0, gibibytes: 1);
        var other = _cluster.Start("other", 1, cpus: 2);
        Assert.Contains("a lacks 1 CPUs: db.1 reserves 2 CPUs, web.1 0.5 CPUs, web.2 0.5 CPUs", Why(other), StringComparison.Ordinal);
        Pause(db);
        Assert.Contains("a lacks 1 CPUs: db holds 2 CPUs while it is stopped for its data, web.1", Why(other), StringComparison.Ordinal);
    }

    [Fact]
    public void Why_does_not_offer_to_forget_the_data_of_a_service_that_only_lacks_room()
    {
        _cluster.Start("other", 1, cpus: 3);
        Put(RecordLabels.NameOf("data", RecordLabels.Volume), new VolumeRecord("data", "id", "a", "a").ToLabels());
        var db = _cluster.Start("db", 1, cpus: 3, change: HasVolume);
        var problem = Loop.Picture.Why(db).Single(problem => problem.Cause == Skep.View.Health.Cause.DataNodeUnavailable);
        Assert.EndsWith("has its data on a, which lacks 2 CPUs: other.1 reserves 3 CPUs.", problem.Text, StringComparison.Ordinal);
        Assert.StartsWith("make room on a", $"{problem.Remedy}", StringComparison.Ordinal);
        Assert.DoesNotContain("forget", $"{problem.Remedy}", StringComparison.Ordinal);
    }

    private static void HasVolume(Wire.ServiceSpec spec) =>
        spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = "data", Target = "/data" });

    private static void Deploy(Wire.ServiceSpec spec, string time) =>
        spec.Labelled($"{DockerLabels.Stack}=shop").Labelled($"{DockerLabels.Deployed}={time}");

    private void Pause(string service, string to = "") => Change(service, spec =>
        (spec.Replicated.Replicas, spec.Annotations.Labels[VolumeLabels.Pause]) = (0, $"data\n1\n{to}\n"));

    private void Resume(string service, ulong replicas = 1) => Change(service, spec =>
    {
        spec.Annotations.Labels.Remove(VolumeLabels.Pause);
        spec.Replicated.Replicas = replicas;
    });

    private void Reserve(string service, double cpus, Action<Wire.ServiceSpec>? also = null) =>
        Change(service, also + (spec => spec.Task.Resources.Reservations = SizedCluster.Size(cpus, 0)));

    private void Change(string service, Action<Wire.ServiceSpec> change)
    {
        Loop.UpdateService(service, change);
        Loop.Settle();
    }

    private string TakeLease(string name) => Put(name, new Dictionary<string, string> { [RecordLabels.Kind] = RecordLabels.Lease });

    private string Put(string name, IDictionary<string, string> labels)
    {
        var spec = new Wire.ConfigSpec { Annotations = new() { Name = name, Labels = { labels } } };
        Loop.Emit(new Mutation { PutConfig = new() { Config = new() { Id = name, Spec = spec } } });
        return name;
    }

    private void Remove(string service)
    {
        Loop.RemoveService(service);
        Loop.Settle();
    }

    private void Release(string lease)
    {
        Loop.Emit(new Mutation { RemoveConfig = new() { Id = lease } });
        Loop.Settle();
    }

    private string Why(string service) => string.Join('\n', Loop.Picture.Why(service).Select(problem => problem.Text));

    private int Running(string service) => Loop.RunningTasksOf(service).Count;
}
