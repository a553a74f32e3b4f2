using Skep.Client;
using Skep.Docker;
using Skep.Docker.Types;
using Skep.Volumes;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class MovePlanTests
{
    private readonly List<Node> _nodes = [Node("n1", "w1"), Node("n2", "w2"), Node("n3", "w3")];
    private readonly List<Service> _services = [];
    private readonly List<Docker.Types.Task> _tasks = [];

    [Fact]
    public void Services_that_share_volumes_move_together()
    {
        _nodes[1].Spec.Labels = new() { ["ssd"] = "true" };
        Add("db", "n1", ["node.id==n1"], Volume("data"));
        Add("web", "n1", ["node.id == n1", "node.labels.ssd==true"], Volume("data"), Volume("uploads"));
        Add("cron", "n1", ["node.id==n1"], Volume("uploads"));
        Add("other", "n2", [], Volume("elsewhere"));

        var plan = Plan("data", "w2");

        Assert.Equal(("n1", "n2"), (plan.From.ID, plan.To.ID));
        Assert.Equal(["data", "uploads"], plan.Volumes.Select(volume => volume.Source));
        Assert.Equal(["db", "web", "cron"], plan.Services.Select(service => service.Name));
        Assert.Equal(["node.labels.ssd==true", "node.id==n2"], plan.Services[1].After);
        Assert.Empty(plan.Notes);
    }

    [Fact]
    public void A_service_that_could_run_anywhere_is_kept_with_its_data_in_either_place()
    {
        Add("db", "n1", ["node.role!=manager"], Volume("data"));
        var service = Assert.Single(Plan("data", "n2").Services);
        Assert.Equal(["node.role!=manager", "node.id==n1"], service.Before);
        Assert.Equal(["node.role!=manager", "node.id==n2"], service.After);
    }

    [Fact]
    public void A_host_name_in_the_project_is_told()
    {
        Add("db", "n1", ["node.hostname==w1"], Volume("data"));
        var plan = Plan("data", "w2");
        Assert.Contains("node.hostname==w1", Assert.Single(plan.Notes), StringComparison.Ordinal);
        Assert.Equal(["node.hostname==w1"], plan.Services[0].Before);
        Assert.Equal(["node.id==n2"], plan.Services[0].After);
    }

    [Theory]
    [InlineData("data", "w9", "no node w9")]
    [InlineData("nothing", "w2", "no service uses a volume nothing")]
    [InlineData("twice", "w3", "on several nodes (w1, w2)")]
    [InlineData("folder", "w2", "writes to the folder /srv/media of w1")]
    [InlineData("nfs", "w2", "nothing needs to be copied")]
    [InlineData("global", "w2", "is a global service")]
    [InlineData("data", "w3", "w3 is down")]
    public void What_cannot_move_is_refused(string volume, string to, string why)
    {
        Add("db", "n1", [], Volume("data"));
        Add("two", "n1", [], Volume("twice"));
        _tasks.Add(new() { ServiceID = "two", NodeID = "n2", DesiredState = TaskState.Running });
        Add("media", "n1", [], Volume("folder"), new Mount { Type = "bind", Source = "/srv/media", Target = "/media" });
        var far = Volume("nfs");
        far.VolumeOptions = new() { DriverConfig = new() { Name = "local", Options = new() { ["type"] = "nfs" } } };
        Add("far", "n1", [], far);
        Add("all", "n1", [], Volume("global"));
        _services[^1].Spec.Mode = new() { Global = new() };
        _nodes[2].Status.State = volume == "data" ? NodeState.Down : NodeState.Ready;
        Assert.Contains(why, Assert.Throws<CommandException>(() => Plan(volume, to)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_node_is_not_needed_for_what_was_saved()
    {
        Add("db", "n1", ["node.id==n1"], Volume("data"));
        _nodes[0].Status.State = NodeState.Down;
        Assert.Contains("skep node recover w1", Assert.Throws<CommandException>(() => Plan("data", "w2")).Message, StringComparison.Ordinal);
        Assert.True(MovePlan.Of("data", "w2", _services, _tasks, _nodes, isSaved: true).IsSourceLost);
        Assert.Throws<CommandException>(() => MovePlan.Of("data", null, _services, _tasks, _nodes, isSaved: true));
    }

    [Theory]
    [InlineData("node.id==n1", false, "w1")]
    [InlineData("node.hostname == w1", false, "w1")]
    [InlineData("node.hostname==w1", true, "w1")]
    [InlineData("node.id==n1", true, "n1")]
    public void The_data_of_a_lost_node_is_found_without_its_tasks(string constraint, bool isRemoved, string name)
    {
        Add("db", "", [constraint], Volume("data"));
        _nodes[0].Status.State = NodeState.Down;
        var plan = Assert.Single(NodePlan.Of(name, null, _services, _tasks, _nodes[(isRemoved ? 1 : 0)..], isSaved: true).Plans);
        Assert.True(plan.IsSourceLost);
        Assert.Equal(["node.id==n2"], plan.Services[0].After);
    }

    [Fact]
    public void A_node_is_emptied_without_the_image_store_and_not_to_where_the_backups_are()
    {
        Add("db", "n1", [], Volume("data"));
        Add("skep-volumes_storage-n2", "", []);
        Add("skep-images_store", "n1", [], Volume("skep-images"));
        _services[^1].Spec.Labels = new() { [DockerLabels.Stack] = "skep-images" };
        _tasks.Add(new() { ServiceID = "skep-images_store", NodeID = "n3", DesiredState = TaskState.Running });
        var all = NodePlan.Of("w1", null, _services, _tasks, _nodes, isSaved: false);
        Assert.Empty(all.Faults);
        Assert.Equal("n3", Assert.Single(all.Plans).To.ID);
    }

    [Fact]
    public void The_plan_names_a_node_that_meets_the_constraints()
    {
        Add("db", "n1", ["node.labels.disk==ssd"], Volume("data"));
        _nodes[0].Spec.Labels = _nodes[2].Spec.Labels = new() { ["disk"] = "ssd" };
        Assert.Equal("n3", Assert.Single(NodePlan.Of("w1", null, _services, _tasks, _nodes, isSaved: false).Plans).To.ID);
        Assert.Contains("node.labels.disk==ssd", Assert.Throws<NodeRefusalException>(() => Plan("data", "w2")).Message);
    }

    [Fact]
    public void A_single_file_moves_only_to_an_engine_that_can_mount_it()
    {
        var file = Volume("data");
        file.VolumeOptions = new() { Subpath = "file" };
        Add("db", "n1", [], file);
        _nodes[1].Description.Engine.EngineVersion = "20.10.24";
        Assert.Equal("n3", Assert.Single(NodePlan.Of("w1", null, _services, _tasks, _nodes, isSaved: false).Plans).To.ID);
        Assert.Contains("needs Docker 26", Assert.Throws<NodeRefusalException>(() => Plan("data", "w2")).Message);
    }

    [Fact]
    public void A_drained_node_is_activated_to_be_emptied()
    {
        Add("db", "", ["node.id==n1"], Volume("data"));
        _nodes[0].Spec.Availability = _nodes[2].Spec.Availability = "drain";
        var all = NodePlan.Of("w1", null, _services, _tasks, _nodes, isSaved: false);
        Assert.Empty(all.Faults);
        Assert.Equal(("n2", true), (Assert.Single(all.Plans).To.ID, all.NeedsActivation));
        Assert.False(NodePlan.Of("w3", null, _services, _tasks, _nodes, isSaved: false).NeedsActivation);
        Assert.Contains("w3 is drained or paused",
            Assert.Single(NodePlan.Of("w1", "w3", _services, _tasks, _nodes, isSaved: false).Faults));
    }

    [Fact]
    public void A_job_and_a_folder_of_the_host_keep_no_volume_from_being_saved()
    {
        Add("db", "n1", ["node.id==n1"], Volume("data"), new Mount { Type = "bind", Source = "/srv/log", Target = "/log" });
        Add("migrate", "", ["node.id==n1"], Volume("data"));
        _services[^1].Spec.Mode = new() { ReplicatedJob = new() };
        var plan = Plan("data", "w1");
        Assert.Equal(("db", 2), (plan.ServiceNames, plan.Users.Count));
        Assert.Contains("/srv/log", Assert.Single(plan.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Half_restored_data_is_neither_moved_nor_saved()
    {
        Add("db", "n1", ["node.id==n1"], Volume("data"));
        _services[0].Spec.Labels = new() { [VolumeLabels.Restoring] = "data", [VolumeLabels.Pause] = new PauseNote("data", 2, "", []).ToString() };
        Assert.Contains("skep volume restore data", Assert.Throws<CommandException>(() => Plan("data", "w1")).Message, StringComparison.Ordinal);
        Assert.Equal(2ul, MovePlan.Of("data", null, _services, _tasks, _nodes, isSaved: true).Services[0].Replicas);
    }

    [Fact]
    public void The_twin_of_a_trial_changes_nothing_that_is_real()
    {
        Add("db", "n1", [], Volume("data"), new Mount { Type = "bind", Source = "/srv" }, new Mount { Type = "bind", Source = "/run/docker.sock" });
        var spec = _services[0].Spec;
        spec.TaskTemplate.ContainerSpec!.Mounts![0].VolumeOptions = new() { DriverConfig = new() { Options = new() { ["device"] = "/srv/data" } } };
        (spec.Labels, spec.TaskTemplate.Networks, spec.EndpointSpec) = (new() { ["skep.backup.check"] = "ask" }, [new() { Target = "shop" }], new() { Ports = [new()] });
        new Skep.Docker.Grants.HostGrant { Privileged = true }.AddTo(spec.TaskTemplate.ContainerSpec);
        var trial = new RestoreTrial(null!, Plan("data", "w1"));
        var twin = trial.TwinOf(_services[0], "closed");
        var container = twin.TaskTemplate.ContainerSpec!;
        Assert.Equal([("skep-volumes_trial-data", false), ("/srv", true)], container.Mounts!.Select(mount => (mount.Source, mount.ReadOnly)));
        var ofHelper = RestoreTrial.MountsOf(Plan("data", "w1")).ToList();
        Assert.Equal(container.Mounts![0].Source, Assert.Single(ofHelper).Source);
        Assert.All(container.Mounts.Concat(ofHelper), mount => Assert.Null(mount.VolumeOptions?.DriverConfig));
        Assert.Equal("closed", Assert.Single(twin.TaskTemplate.Networks!).Target);
        Assert.Equal((0, null, null), (container.Sysctls!.Count, container.CapabilityAdd, container.Privileges));
        Assert.Null(twin.EndpointSpec!.Ports);
        Assert.Equal(["CMD", "sh", "-c", "ask"], container.Healthcheck!.Test);
        Assert.False(VolumeLabels.HasSchedule(twin.Labels));
    }

    [Fact]
    public void A_dependency_in_a_trial_gets_no_live_data()
    {
        Add("web", "n1", [], Volume("uploads"));
        Add("db", "n2", [], Volume("data"), Volume("wal"), new Mount { Type = "bind", Source = "/srv/pg" });
        var trial = new RestoreTrial(null!, Plan("uploads", "w1")) { Restored = new HashSet<(string, string)> { ("data", "n2") } };
        var task = trial.TwinOf(_services[1], "closed", dependencyNode: "n2").TaskTemplate;
        Assert.Equal(
            [("volume", "skep-volumes_trial-data"), ("volume", ""), ("volume", "")],
            task.ContainerSpec!.Mounts!.Select(mount => (mount.Type, mount.Source)));
        Assert.Equal(["node.id==n2"], task.Placement!.Constraints);
    }

    [Fact]
    public void A_note_says_how_a_service_goes_on()
    {
        Add("db", "n1", [], Volume("data"));
        var note = new PauseNote("data", 2, "n2", ["node.labels.ssd == true", "node.id==n1"]);
        _services[0].Spec.Labels = new() { [VolumeLabels.Pause] = note.ToString() };
        var read = PauseNote.Of(_services[0])!;
        Assert.Equal((note.Volume, note.Replicas, note.To), (read.Volume, read.Replicas, read.To));
        Assert.Equal(note.Before, read.Before);
        Assert.False(read.HasStarted(_services[0]));
        _services[0].Spec.TaskTemplate.Placement = new() { Constraints = ["node.id==n2"] };
        Assert.True(read.HasStarted(_services[0]));
    }

    [Fact]
    public void Nodes_say_all_of_their_volumes_or_nothing()
    {
        var said = new StringWriter();
        new NodeVolumes(123, [new("data", 4096, IsCopy: false), new("old", 0, IsCopy: true)]) { Kept = [new("data", "kept-1", 7)] }.Write(said);
        var lines = said.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var read = NodeVolumes.Parse(lines)!;
        Assert.Equal(123, read.Free);
        Assert.Equal([new("data", 4096, false), new("old", 0, true)], read.Volumes);
        Assert.Equal([new("data", "kept-1", 7)], read.Kept);
        Assert.Null(NodeVolumes.Parse(lines[..^1]));
    }

    [Fact]
    public void Data_stays_in_its_namespace()
    {
        _nodes[0].Spec.Labels = _nodes[2].Spec.Labels = new() { ["skep.namespace"] = "a" };
        Add("db@a", "n1", ["node.id==n1"], Volume("ns.a.data"));
        Assert.Contains("different namespaces", Assert.Throws<CommandException>(() => Plan("ns.a.data", "w2")).Message);
        Assert.Equal("n3", Assert.Single(NodePlan.Of("w1", null, _services, _tasks, _nodes, isSaved: false).Plans).To.ID);
    }

    [Fact]
    public void A_host_that_has_rejoined_is_found_by_its_name()
    {
        Add("db", "", ["node.id==n1"], Volume("data"));
        Add("web", "n4", ["node.hostname==w1"], Volume("data"));
        _nodes[0].Status.State = NodeState.Down;
        _nodes.Add(Node("n4", "w1"));
        Assert.EndsWith("skep node recover w1", Assert.Throws<CommandException>(() => Plan("data", "w2")).Message, StringComparison.Ordinal);
        var all = NodePlan.Of("w1", null, _services, _tasks, _nodes, isSaved: true);
        Assert.Equal(("n1", "n4", "n1"), (all.Node.ID, all.Rejoined?.ID, Assert.Single(all.Plans).From.ID));
    }

    [Fact]
    public void A_volume_without_services_can_be_restored_to_a_node()
    {
        var plan = MovePlan.Of("data", "w2", _services, _tasks, _nodes, isSaved: true);
        Assert.Equal(("n2", true, "data"), (plan.To.ID, plan.Stays, plan.VolumeNames));
        Assert.Contains("--to", Assert.Throws<CommandException>(() => MovePlan.Of("data", null, _services, _tasks, _nodes, isSaved: true)).Message);
    }

    [Fact]
    public void A_stop_names_the_anonymous_volumes_that_it_empties()
    {
        Add("db", "n1", ["node.id==n1"], Volume("data"), new Mount { Type = "volume", Target = "/anon" });
        Assert.Contains("anonymous volume at /anon", Assert.Single(Plan("data", "w1").Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void A_service_that_backs_up_live_does_not_speak_for_the_data_of_another()
    {
        Add("web", "n1", [], Volume("uploads"), Volume("socket"));
        _services[0].Spec.Labels = new() { ["skep.backup.stop"] = "false" };
        Add("proxy", "n1", [], Volume("socket"));
        Assert.False(VolumeBackup.Stops(Plan("uploads", "w1")));
        Add("db", "n1", [], Volume("data"), Volume("socket"));
        Assert.True(VolumeBackup.Stops(Plan("uploads", "w1")));
    }

    [Fact]
    public void Only_a_copy_that_no_service_uses_is_removed()
    {
        Add("db", "n1", [], Volume("data"));
        Add("shards", "n2", [], Volume("shard_{{.Task.Slot}}"));
        var map = new VolumeMap(_services, _tasks, _nodes, new Dictionary<string, VolumeRecord> { ["left"] = new("left", "1", "n3", "w3") });
        Assert.Equal((_nodes[1], false), CopyRemoval.Locate("data", "w2", map));
        Assert.Equal((_nodes[2], true), CopyRemoval.Locate("left", null, map));
        Assert.StartsWith("db uses data on w1", Assert.Throws<CommandException>(() => CopyRemoval.Locate("data", null, map)).Message);
        Assert.StartsWith("shards uses", Assert.Throws<CommandException>(() => CopyRemoval.Locate("shard_2", "w2", map)).Message);
    }

    private MovePlan Plan(string volume, string to) => MovePlan.Of(volume, to, _services, _tasks, _nodes);

    private void Add(string name, string node, List<string> constraints, params List<Mount> mounts)
    {
        _services.Add(new() { ID = name, Spec = new() { Name = name, Mode = new() { Replicated = new() { Replicas = 1 } }, TaskTemplate = new() { ContainerSpec = new() { Mounts = mounts }, Placement = new() { Constraints = constraints } } } });
        _tasks.Add(new() { ServiceID = name, NodeID = node, DesiredState = TaskState.Running });
    }

    private static Mount Volume(string name) => new() { Type = "volume", Source = name, Target = "/data" };

    private static Node Node(string id, string name) => new()
    {
        ID = id,
        Description = new() { Hostname = name },
        Spec = new() { Availability = "active" },
        Status = new() { State = NodeState.Ready },
    };
}
