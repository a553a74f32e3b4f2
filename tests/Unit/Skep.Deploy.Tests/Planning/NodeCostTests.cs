using Skep.Docker;
using Skep.Docker.Types;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;
using Xunit;
using SwarmTask = Skep.Docker.Types.Task;

namespace Skep.UnitTests.Planning;

/// <summary>What taking the node w1 away costs, in a cluster of w1, w2 and w3.</summary>
public sealed class NodeCostTests
{
    private static readonly HashSet<string> None = [];

    private readonly List<Node> _nodes = [NodeOf("w1"), NodeOf("w2"), NodeOf("w3")];
    private readonly List<Service> _services = [];
    private readonly List<SwarmTask> _tasks = [];
    private readonly Dictionary<string, VolumeRecord> _records = [];
    private readonly Dictionary<string, DiskContents> _disks = [];
    private readonly Dictionary<string, IReadOnlySet<string>> _images = [];

    private NodeAssessment Assessment => new(new(_nodes, _services, _tasks)
    {
        Records = _records,
        Disks = _disks,
        Images = _images,
        Backups = new Dictionary<string, DateTimeOffset> { ["saved"] = new(2026, 12, 1, 3, 0, 0, TimeSpan.Zero) },
    });

    [Theory]
    [InlineData(NodeAction.Maintenance, "")]
    [InlineData(NodeAction.Drain, "free")]
    [InlineData(NodeAction.NamespaceMove, "/srv/agent free pinned")]
    [InlineData(NodeAction.Remove, "/srv/agent free pinned")]
    [InlineData(NodeAction.Destroy, "/srv/agent free moved-on pinned unused")]
    public void Each_action_risks_other_data(NodeAction action, string atRisk)
    {
        Add("free", Volume("free"), "w1");
        Add("pinned", Volume("pinned"), "w1").Spec.TaskTemplate.Placement = new() { Constraints = ["node.id==w1"] };
        Add("agent", new() { Type = "bind", Source = "/srv/agent" }, "w1").Spec.Mode = new() { Global = new() };
        var moved = Add("moved", Volume("moved-on"), "w2");
        _tasks.Add(TaskOf(moved, "w1", slot: 1, TaskState.Shutdown, day: 1));
        _services.Remove(Add("removed", new() { Type = "bind", Source = "/srv" }, "w1"));
        Disk("unused", "moved-on", "skep-images");
        Assert.Equal(atRisk, AtRisk(action));
    }

    [Fact]
    public void A_service_without_tasks_counts_unless_the_host_lacks_its_data()
    {
        Add("db", Volume("data"));
        Assert.Equal("possibly volume data of db, which has no task (no backup)", Assert.Single(Cost(NodeAction.Remove).AtRisk).Details);
        Disk();
        Assert.Equal("", AtRisk(NodeAction.Destroy));
        Disk("data");
        Assert.Equal("volume data of db (no backup)", Assert.Single(Cost(NodeAction.Remove).AtRisk).Details);
    }

    [Fact]
    public void A_record_counts_without_a_service_and_after_a_rejoin_and_frees_the_former_node()
    {
        _records["data"] = new("data", "id", "former-id", "w1");
        Assert.Equal("data", AtRisk(NodeAction.Remove));

        _records["data"] = new("data", "id", "w2", "w2");
        _tasks.Add(TaskOf(Add("db", Volume("data")), "w1", slot: 1, TaskState.Shutdown));
        Assert.Equal("", AtRisk(NodeAction.Destroy));
        Disk();
        Assert.Equal("", AtRisk(NodeAction.Destroy));
        // No move has left this one.
        Disk("data");
        Assert.Equal(("", "data"), (AtRisk(NodeAction.Remove), AtRisk(NodeAction.Destroy)));
    }

    [Theory]
    [InlineData("bind", "/var/run/docker.sock", "", "")]
    [InlineData("bind", "/run/containerd", "", "")]
    [InlineData("bind", "/dev", "", "")]
    [InlineData("volume", "shared", "local", "nfs4")]
    [InlineData("volume", "shared", "rexray/ebs", "")]
    public void Sockets_devices_and_shared_storage_do_not_count(string type, string source, string driver, string fileSystem)
    {
        var options = new VolumeOptions { DriverConfig = new() { Name = driver, Options = new() { ["type"] = fileSystem } } };
        Add("app", new() { Type = type, Source = source, VolumeOptions = options }, "w1");
        Assert.Equal("", AtRisk(NodeAction.Destroy));
    }

    [Fact]
    public void The_registry_counts_only_with_the_last_copy_of_an_image()
    {
        Add(BuiltInRegistry.Service, Volume("skep-images"), "w1", "w2").Spec.Labels = new() { [DockerLabels.Stack] = BuiltInRegistry.Stack };
        (_images["w1"], _images["w2"]) = (new HashSet<string> { "web:1" }, new HashSet<string> { "web:1" });
        Assert.Equal("", AtRisk(NodeAction.Destroy));
        Assert.Equal(["web:1"], Assert.Single(NodeCost.Of(_nodes[0], NodeAction.Destroy, Assessment, new HashSet<string> { "w2" }).AtRisk).Images);

        _images["w1"] = new HashSet<string> { "web:1", "web:2" };
        Assert.Equal(["web:2"], Assert.Single(Cost(NodeAction.Drain).AtRisk).Images);

        _images.Clear();
        _tasks.RemoveAt(1);
        Assert.Equal("skep-images", AtRisk(NodeAction.Remove));
    }

    [Fact]
    public void A_refusal_names_data_services_backups_and_the_way_on()
    {
        Add("db", Volume("saved"), "w1");
        Add("web", new() { Type = "bind", Source = "/srv/my files" }, "w1");
        NodeCost[] costs = [Cost(NodeAction.Destroy)];
        var (summary, details) = NodeCost.Refusal(costs, None)!.Value;
        Assert.Equal("this would destroy data on w1", summary);
        Assert.Contains("w1: volume saved of db (last backup 2026-12-01 03:00 UTC)", details);
        Assert.Contains(details, line => line.EndsWith("skep node empty w1", StringComparison.Ordinal));
        Assert.EndsWith("--abandon-volume '/srv/my files' --abandon-volume saved", details[^1], StringComparison.Ordinal);
        Assert.NotNull(NodeCost.Refusal(costs, new HashSet<string> { "saved" }));
        Assert.Null(NodeCost.Refusal(costs, new HashSet<string> { "saved", "/srv/my files" }));
    }

    [Fact]
    public void Emptying_the_node_is_advised_only_where_it_works()
    {
        Add("shards", Volume("shard{{.Task.Slot}}"), "w1");
        Add("spread", Volume("cache"), "w1", "w2");
        Assert.DoesNotContain(Cost(NodeAction.Remove).AtRisk, data => data.IsMovable);

        Add("stopped", Volume("data"));
        Disk("data");
        Assert.Contains(NodeCost.Refusal([Cost(NodeAction.Remove)], None)!.Value.Details,
            line => line.Contains("--constraint-add node.hostname==w1 stopped", StringComparison.Ordinal));
    }

    [Fact]
    public void An_anonymous_volume_cannot_wait_and_a_silent_host_is_not_taken_for_checked()
    {
        Add("helper", Volume(""), "w1").Spec.Labels = new() { [DockerLabels.Stack] = VolumeLabels.Stack };
        Assert.Equal("", AtRisk(NodeAction.Maintenance));
        Add("app", Volume(""), "w1");
        Assert.Equal("/data", AtRisk(NodeAction.Maintenance));
        Assert.Empty(Cost(NodeAction.Maintenance).WaitingServices);
        Assert.True(Cost(NodeAction.Destroy).IsDiskUnchecked);
        Disk();
        Assert.False(Cost(NodeAction.Destroy).IsDiskUnchecked);
    }

    [Fact]
    public void In_maintenance_data_waits_jobs_end_and_start_first_services_move()
    {
        Add("db", Volume("data"), "w1");
        Add("shards", Volume("shard{{.Task.Slot}}"), "w1", "w2");
        Add("import", Volume("rows"), "w1").Spec.Mode = new() { ReplicatedJob = new() };
        Add("web", new() { Type = "tmpfs" }, "w1").Spec.UpdateConfig = new() { Order = "start-first" };
        var plan = DrainPlan.Of(Cost(NodeAction.Maintenance), Assessment.Facts, None);
        Assert.Equal(["node.id == w1", "node.labels.skep.drain.shards == true"], plan.Waits.Select(wait => wait.Placement.Constraint));
        Assert.Equal(("import", "web"), (Assert.Single(plan.Jobs).ID, Assert.Single(plan.StartFirst).ID));
    }

    [Fact]
    public void Volumes_by_slot_cannot_wait_if_another_node_has_room_for_one()
    {
        Add("shards", Volume("shard{{.Task.Slot}}"), "w1", "w1", "w2");
        Assert.Equal("shard1 shard2", AtRisk(NodeAction.Maintenance));
    }

    [Fact]
    public void A_temporary_placement_is_taken_back_also_after_a_deployment_has_replaced_it()
    {
        var spec = Add("db", Volume("data"), "w1", "w1", "w2", "w2").Spec;
        spec.TaskTemplate.Placement = new() { Constraints = ["node.role==worker"], MaxReplicas = 3 };
        var placement = TemporaryPlacement.WaitOnNodes("db", ["w1", "w2"], tasksOnNode: 2);
        placement.AddTo(spec);
        Assert.Equal(1ul, spec.TaskTemplate.Placement.MaxReplicas);
        TemporaryPlacement.MakeRoom(spec);
        Assert.Equal(2ul, spec.TaskTemplate.Placement.MaxReplicas);
        placement.RemoveFrom(spec);
        Assert.Equal(("node.role==worker", 3ul, 0), (Assert.Single(spec.Constraints()), spec.TaskTemplate.Placement.MaxReplicas, spec.Labels!.Count));

        TemporaryPlacement.WaitOn("w1").AddTo(spec);
        spec.TaskTemplate.Placement = new() { Constraints = ["node.id==w1"] };
        TemporaryPlacement.WaitOn("w1").RemoveFrom(spec);
        Assert.Equal(("w1", 0), (spec.PinnedNode(), spec.Labels.Count));
    }

    [Fact]
    public void A_lost_node_is_free_once_its_volume_is_recovered_although_its_task_never_ends()
    {
        Add("db", Volume("data"), "w1");
        _tasks[0].DesiredState = TaskState.Remove;
        _nodes[0].Status = new() { State = NodeState.Down };
        Assert.Equal("data", AtRisk(NodeAction.Remove));

        _records["data"] = new("data", "id", "w2", "w2");
        Assert.Equal("", AtRisk(NodeAction.Remove));
    }

    private NodeCost Cost(NodeAction action) => NodeCost.Of(_nodes[0], action, Assessment);

    private string AtRisk(NodeAction action) => string.Join(' ', Cost(action).AtRisk.Select(data => data.Name));

    private void Disk(params string[] volumes) => _disks["w1"] = new(volumes.ToHashSet(), new HashSet<string> { "/srv" });

    /// <summary>A service with one running task on each of these nodes.</summary>
    private Service Add(string name, Mount mount, params string[] nodes)
    {
        var service = new Service { ID = name, Spec = new() { Name = name, TaskTemplate = new() { ContainerSpec = new() { Mounts = [mount] } } } };
        _services.Add(service);
        _tasks.AddRange(nodes.Select((node, index) => TaskOf(service, node, index + 1, TaskState.Running)));
        return service;
    }

    private static SwarmTask TaskOf(Service service, string node, int slot, TaskState state, int day = 2)
    {
        var task = DockerObject.List<SwarmTask>($$"""[{"CreatedAt":"2026-12-0{{day}}T00:00:00Z"}]""").Single();
        (task.ServiceID, task.NodeID, task.Slot, task.Spec) = (service.ID, node, slot, service.Spec.TaskTemplate);
        (task.DesiredState, task.Status) = (state, new() { State = state });
        return task;
    }

    private static Mount Volume(string name) => new() { Type = "volume", Source = name, Target = "/data" };

    private static Node NodeOf(string name) =>
        new()
        {
            ID = name,
            Description = new() { Hostname = name },
            Spec = new() { Availability = "active" },
            Status = new() { State = NodeState.Ready },
        };
}
