using Google.Protobuf;
using Skep.Api.Swarm;
using Skep.Api.Swarm.View;
using Skep.Docker;
using Skep.Leader.Rebalancing;
using Skep.Leader.Volumes;
using Skep.Manager;
using Skep.State;
using Skep.UnitTests.Leader.Automation;
using Skep.UnitTests.Leader.Namespaces;
using Xunit;

namespace Skep.UnitTests.Leader.Scheduling;

/// <summary>The scheduler keeps a task on the node that the record of its volume names.</summary>
public sealed class VolumeRecordTests
{
    private LoopHarness _cluster = new(ManagerRules.Create);

    public VolumeRecordTests()
    {
        foreach (var node in (string[])["h1", "h2", "h3"])
            _cluster.AddNode(node);
    }

    [Theory]
    [InlineData("data", 3)]
    [InlineData("Upper_Case", 300)]
    public void All_tasks_go_to_the_recorded_node(string volume, ulong replicas)
    {
        Record(volume, "h2");
        var db = Start(Specs.Replicated("db", replicas, Mounts(volume)));
        Assert.Equal(Enumerable.Repeat("h2", (int)replicas), _cluster.RunningTasksOf(db).Select(task => task.NodeId));
        Assert.Equal("h1 h2 h3", _cluster.NodesOf(Start(Specs.Replicated("web", 3))));

        var job = Start(Specs.ReplicatedJob("migrate", 2, 2, Mounts(volume)));
        Assert.Equal(["h2", "h2"], _cluster.TasksOf(job).Select(task => task.NodeId));
    }

    [Theory]
    [InlineData("constraint", "h2, which does not fit node.hostname==h3", "`skep volume move data NODE`")]
    [InlineData("drained", "h2, which is drained", "`docker node update --availability active h2`")]
    [InlineData("down", "h2, which is down", "start h2 again")]
    [InlineData("removed", "h2, which is no longer in the cluster", "join h2")]
    [InlineData("two volumes", "h2, which does not have the data of volume logs", "`skep volume move data NODE`")]
    public void A_task_waits_when_the_recorded_node_cannot_run_it(string cause, string reason, string remedy)
    {
        Record("data", "h2");
        var spec = Specs.Replicated("db", 1, Mounts("data", "logs"));
        switch (cause)
        {
            case "constraint": spec.Task.Placement = new() { Constraints = { "node.hostname==h3" } }; break;
            case "drained": _cluster.SetAvailability("h2", Wire.NodeSpec.Types.Availability.Drain); break;
            case "down": _cluster.LoseNode("h2"); break;
            case "removed": _cluster.Emit(new Mutation { RemoveNode = new() { Id = "h2" } }); break;
            default: Record("logs", "h1"); break;
        }
        var db = Start(spec);

        var task = Assert.Single(_cluster.TasksOf(db));
        Assert.Equal((Wire.TaskState.Pending, ""), (task.State, task.NodeId));
        Assert.Equal($"no suitable node (volume data has its data on {reason})", task.Status.Err);
        Assert.Equal("data", Skep.Leader.Scheduling.Obstacle.ReasonIn(task.Status.Err));

        var picture = new StatePicture(_cluster.State.Clone(), SwarmStatus.Inactive with { ManagerId = "manager", LeaderId = "manager" },
            _cluster.Now.AddMinutes(1));
        var problem = Assert.Single(picture.Overview.Problems, problem => problem.Subject.Id == db);
        Assert.Equal($"db cannot start: volume data has its data on {reason}.", problem.Text);
        Assert.Contains(remedy, problem.Remedy.Text);
        Assert.Contains("`skep volume forget data`", problem.Remedy.Text);
    }

    [Theory]
    [InlineData("changed", false)]
    [InlineData("changed", true)]
    [InlineData("deleted", false)]
    [InlineData("deleted", true)]
    public void A_waiting_task_starts_when_its_record_allows_it(string change, bool hasNewLeader)
    {
        var record = Record("data", "gone");
        var db = Start(Specs.Replicated("db", 1, Mounts("data")));
        if (hasNewLeader)
            _cluster.ChangeLeader();
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(_cluster.RunningTasksOf(db));

        if (change == "changed")
            Record("data", "h3");
        else
            _cluster.Call<Wire.RemoveConfigResponse>(new Wire.RemoveConfigRequest { ConfigId = record });
        _cluster.Settle();
        Assert.Equal(change == "changed" ? "h3" : "h1", _cluster.NodesOf(db));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_task_starts_on_a_held_volume_until_it_is_released(bool hasNewLeader)
    {
        Record("logs", "h2");
        Record("data", "h2", isHeld: true);
        var db = Start(Specs.Replicated("db", 1, Mounts("logs", "data")));
        var job = Start(Specs.ReplicatedJob("migrate", 1, 1, Mounts("data")));
        if (hasNewLeader)
            _cluster.ChangeLeader();
        _cluster.Advance(TimeSpan.FromHours(1));
        Assert.Equal(["", ""], _cluster.TasksOf(db).Concat(_cluster.TasksOf(job)).Select(task => task.NodeId));
        Assert.Equal(new("data", "h2", VolumeWait.Held), VolumeWait.Parse(Assert.Single(_cluster.TasksOf(db)).Status.Err));
        Assert.Equal("db is held back while skep volume moves, backs up or restores data.", Why(db)[1].Text);
        Assert.Contains("repeat it if it was interrupted", Why(db)[1].Remedy.Text);

        Record("data", "h2");
        _cluster.Settle();
        Assert.Equal(["h2", "h2"], _cluster.TasksOf(db).Concat(_cluster.TasksOf(job)).Select(task => task.NodeId));
    }

    [Fact]
    public void An_admin_holds_the_volume_of_a_namespace()
    {
        _cluster = Teams.Cluster();
        Record("data", "a2", "a");
        Record("ns.a.data", "a2", isHeld: true);
        var db = Start(Specs.Replicated("db@a", 1, Mounts("data")));
        Assert.Empty(_cluster.RunningTasksOf(db));

        Record("ns.a.data", "a2");
        _cluster.Settle();
        Assert.Equal("a2", _cluster.NodesOf(db));
    }

    [Fact]
    public void Why_names_the_pause_and_does_not_advise_scaling_up()
    {
        var why = Why(Start(Specs.Replicated("db", 0, Mounts("data")).Labelled($"{VolumeLabels.Pause}=data")));
        Assert.Contains(why, problem => problem.Text.StartsWith("db was stopped by skep volume", StringComparison.Ordinal));
        Assert.DoesNotContain(why, problem => problem.Remedy.Text.Contains("scale", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("one node", "Several tasks of db write to data on h2. That corrupts a database.")]
    [InlineData("start-first", "db is updated start-first, so its old and new task write to data at the same time. That corrupts a database.")]
    [InlineData("two nodes", null)]
    [InlineData("read-only", null)]
    [InlineData("nfs", null)]
    public void Why_warns_of_two_writers(string kind, string? warning)
    {
        var spec = Specs.Replicated("db", kind == "start-first" ? 1ul : 2ul, Mounts("data"));
        if (kind != "two nodes")
            spec.Task.Placement = new() { Constraints = { "node.hostname==h2" } };
        if (kind is "start-first" or "read-only" or "nfs")
            spec.Update = new() { Order = Wire.UpdateConfig.Types.UpdateOrder.StartFirst };
        spec.Task.Container.Mounts[0].Readonly = kind == "read-only";
        if (kind == "nfs")
            spec.Task.Container.Mounts[0].VolumeOptions = new() { DriverConfig = new() { Options = { ["type"] = "nfs" } } };
        Assert.Equal(warning, Why(Start(spec)).SingleOrDefault(problem => problem.Text.Contains(" write to "))?.Text);
    }

    [Fact]
    public void A_new_record_applies_to_waiting_and_later_tasks_and_stops_none()
    {
        var db = Start(Specs.Replicated("db", 4, Mounts("data") + (spec => spec.Task.Placement = new() { MaxReplicas = 1 })));
        Record("data", "h2");
        _cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal("h1 h2 h3", _cluster.NodesOf(db));
        Assert.Contains("has its data on h2", _cluster.TasksOf(db).Single(task => task.NodeId == "").Status.Err);

        _cluster.AddNode("h4");
        _cluster.Settle();
        Assert.Equal("h1 h2 h3", _cluster.NodesOf(db));
    }

    [Theory]
    [InlineData("global")]
    [InlineData("global job")]
    [InlineData("no record")]
    [InlineData("driver")]
    [InlineData("nfs")]
    [InlineData("declared")]
    [InlineData("bind")]
    [InlineData("template")]
    [InlineData("helper")]
    public void Other_mounts_and_services_are_scheduled_freely(string kind)
    {
        var source = kind switch { "bind" => "/data", "template" => "data-{{.Task.Slot}}", _ => "data" };
        Record(kind == "no record" ? "other" : source, "h2");
        var spec = kind switch
        {
            "global" => Specs.Global("db", Mounts(source)),
            "global job" => Specs.GlobalJob("db", Mounts(source)),
            _ => Specs.Replicated("db", 3, Mounts(source)),
        };
        var mount = spec.Task.Container.Mounts[0];
        switch (kind)
        {
            case "driver": mount.VolumeOptions = new() { DriverConfig = new() { Name = "shared" } }; break;
            case "nfs": mount.VolumeOptions = new() { DriverConfig = new() { Options = { ["type"] = "nfs" } } }; break;
            case "declared": mount.VolumeOptions = new() { Labels = { [MountStorage.Label] = "true" } }; break;
            case "bind": mount.Type = Wire.Mount.Types.Type.Bind; break;
            case "helper": spec.Annotations.Labels[DockerLabels.Stack] = VolumeLabels.Stack; break;
        }
        Assert.Equal(["h1", "h2", "h3"], _cluster.TasksOf(Start(spec)).Select(task => task.NodeId).Order());
    }

    [Fact]
    public void A_record_applies_to_the_volume_of_its_namespace()
    {
        _cluster = Teams.Cluster();
        Record("data", "a2", "a");
        Assert.Equal("a2 a2", _cluster.NodesOf(Start(Specs.Replicated("db@a", 2, Mounts("data")))));
        Assert.Equal("b1", _cluster.NodesOf(Start(Specs.Replicated("db@b", 1, Mounts("data")))));
        Assert.Equal("c1", _cluster.NodesOf(Start(Specs.Replicated("db", 1, Mounts("data")))));

        var outside = Specs.Replicated("dump", 2, Mounts("ns.a.data")).Labelled("skep.everywhere=true");
        Assert.Equal("a2 a2", _cluster.NodesOf(Start(outside)));
    }

    [Theory]
    [InlineData("a1")]
    [InlineData("gone")]
    public void A_record_gives_a_namespace_no_foreign_node_and_reveals_none(string node)
    {
        _cluster = Teams.Cluster();
        Record("data", node, "b");
        var task = Assert.Single(_cluster.TasksOf(Start(Specs.Replicated("db@b", 1, Mounts("data")))));
        Assert.Equal($"no suitable node (volume data has its data on {node}, which is not a node of this namespace)", task.Status.Err);
    }

    [Fact]
    public void Records_are_removed_with_their_namespace()
    {
        _cluster = Teams.Cluster();
        Record("data", "c1", "s");
        var other = Record("data", "c1");
        _cluster.Call<Wire.ClusterNamespace>(new Wire.RemoveNamespaceRequest { Name = "s" });
        Assert.Equal([other], _cluster.State.Configs.Keys);
    }

    [Theory]
    [InlineData("h1", "h1 h1")]
    [InlineData("h2", "h1 h2")]
    public void A_record_calls_off_a_move_to_another_node(string recorded, string places)
    {
        _cluster = new(ManagerRules.Create);
        _cluster.AddNode("h1");
        var db = Start(Specs.Replicated("db", 2, Mounts("data")).Labelled("skep.rebalance.shared-mounts=true"));
        _cluster.AddNode("h2");
        _cluster.Call(new MoveTasks(_cluster.State.Services[db], [Assert.Single(Plan())]));
        _cluster.Advance(TimeSpan.FromSeconds(4.5));
        Assert.Equal("h1 h1 h2", _cluster.NodesOf(db));

        Record("data", recorded);
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(places, _cluster.NodesOf(db));
        Assert.Empty(Plan());
        Assert.Equal($"volume data has its data on {recorded}", Movability.Obstacle(_cluster.State, _cluster.State.Services[db]));

        IReadOnlyList<PlannedMove> Plan() =>
            RebalancePlan.Of(_cluster.State, _cluster.State.Services.Values, new Dictionary<string, Amount>());
    }

    [Fact]
    public void A_restored_state_doubts_every_volume_that_is_on_one_node()
    {
        Record("data", "h2");
        Start(Specs.Replicated("db", 1, Mounts("data")));
        Start(Specs.Replicated("stack", 1, Mounts("unrecorded")));
        Start(Specs.Replicated("spread", 3, Mounts("cache")));
        Assert.Equal(
            [new("data", IsUrgent: true, IsBusy: false), new("unrecorded", IsUrgent: true, IsBusy: false)],
            ChecksAfterRestore().OrderBy(check => check.Volume));
    }

    [Theory]
    [InlineData("global")]
    [InlineData("one on each node")]
    public void A_restored_state_doubts_the_per_node_volumes_of_a_project(string kind)
    {
        Store("app.release-1", new() { [RecordLabels.Kind] = RecordLabels.Release, [RecordLabels.Project] = "app" });
        Start(PerNode(kind));
        Assert.Equal(Departure.NameOf("app", "data"), Assert.Single(ChecksAfterRestore()).Volume);
    }

    [Theory]
    [InlineData("global", false)]
    [InlineData("global", true)]
    [InlineData("one on each node", false)]
    public void No_task_starts_on_per_node_volumes_that_were_left(string kind, bool hasNewLeader)
    {
        var left = new VolumeRecord(Departure.NameOf("app", "data"), "id", "", "")
        {
            Source = "data",
            Doubt = VolumeDoubt.Left,
            Left = new("/0", "more", 1),
        };
        var record = Store(left.ConfigName, left.ToLabels());
        var db = Start(PerNode(kind));
        if (hasNewLeader)
            _cluster.ChangeLeader();
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(_cluster.RunningTasksOf(db));
        Assert.Contains(Why(db), problem => problem.Text.Contains("have left it for more", StringComparison.Ordinal));

        _cluster.Call<Wire.RemoveConfigResponse>(new Wire.RemoveConfigRequest { ConfigId = record });
        _cluster.Settle();
        Assert.Equal("h1 h2 h3", _cluster.NodesOf(db));
    }

    [Fact]
    public void A_task_waits_until_its_record_is_confirmed()
    {
        Record("data", "h2", doubt: VolumeDoubt.Unconfirmed);
        var db = Start(Specs.Replicated("db", 1, Mounts("data")));
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(_cluster.RunningTasksOf(db));
        Assert.Contains(Why(db), problem => problem.Remedy.Text.Contains("`skep volume confirm data --force`", StringComparison.Ordinal));

        Record("data", "h3");
        _cluster.Settle();
        Assert.Equal("h3", _cluster.NodesOf(db));
    }

    private static Action<Wire.ServiceSpec> Mounts(params string[] volumes) => spec => spec.Task.Container.Mounts.Add(
        volumes.Select((name, index) => new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = name, Target = $"/{index}" }));

    private static Wire.ServiceSpec PerNode(string kind) => (kind == "global"
        ? Specs.Global("app_db", Mounts("data"))
        : Specs.Replicated("app_db", 3, Mounts("data") + (spec => spec.Task.Placement = new() { MaxReplicas = 1 })))
        .Labelled($"{DockerLabels.Stack}=app");

    private IReadOnlyList<PendingCheck> ChecksAfterRestore()
    {
        using var saved = new MemoryStream();
        StateSnapshot.Capture(_cluster.State).WriteTo(saved);
        saved.Position = 0;
        using var store = new StateStore();
        store.Reset(StateSnapshot.Read(saved));

        RestoredRecords.Unconfirm(store, DateTimeOffset.UtcNow, () => "new");
        return store.Read(state => PendingCheck.In(state, new HashSet<string>(), default));
    }

    private IReadOnlyList<Skep.View.Health.Problem> Why(string service) =>
        _cluster.Picture.Why(service);

    private string Start(Wire.ServiceSpec spec)
    {
        var id = _cluster.CreateService(spec);
        _cluster.Settle();
        return id;
    }

    /// <summary>Creates or updates a record, and returns the ID of its config.</summary>
    private string Record(string volume, string node, string space = "", bool isHeld = false, VolumeDoubt doubt = default)
    {
        var record = new VolumeRecord(volume, "id", node, node) { IsHeld = isHeld, Doubt = doubt };
        return Store(Wire.FullName.Of(record.ConfigName, space), record.ToLabels());
    }

    private string Store(string name, Dictionary<string, string> labels)
    {
        var spec = new Wire.ConfigSpec
        {
            Annotations = new() { Name = name, Labels = { labels } },
            Data = ByteString.CopyFrom(VolumeRecord.Content),
        };
        if (_cluster.State.Configs.Values.FirstOrDefault(config => config.Spec.Annotations.Name == spec.Annotations.Name) is not { } present)
            return _cluster.Call<Wire.CreateConfigResponse>(new Wire.CreateConfigRequest { Spec = spec }).Config.Id;
        var update = new Wire.UpdateConfigRequest { ConfigId = present.Id, ConfigVersion = present.Meta.Version, Spec = spec };
        return _cluster.Call<Wire.UpdateConfigResponse>(update).Config.Id;
    }
}
