using Skep.Client;
using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;
using Skep.UnitTests.Compose;
using Skep.UnitTests.Planning;
using Skep.Volumes.Moving;
using Skep.Volumes.Restoring;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>Every kind of mount, from its Compose file to deployments, drains, backups, moves and recoveries.</summary>
public sealed class SharedStorageTests : PlanFixture
{
    private const string Media = """{ "type": "volume", "source": "media", "target": "/media" }""";
    private const string Data = """{ "type": "volume", "source": "data", "target": "/data" }""";

    private static readonly Dictionary<string, string> s_volumes = new()
    {
        ["plain"] = """ "labels": {} """,
        ["external"] = """ "external": true """,
        ["nfs"] = """ "driver_opts": { "type": "nfs" } """,
        ["cifs"] = """ "driver_opts": { "type": "cifs" } """,
        ["ceph"] = """ "driver_opts": { "type": "ceph" } """,
        ["folder"] = """ "driver_opts": { "type": "none", "o": "bind", "device": "/srv/media" } """,
        ["rexray"] = """ "driver": "rexray/ebs" """,
        ["plugin"] = """ "driver": "acme/disks" """,
        ["local-persist"] = """ "driver": "local-persist" """,
    };

    public static TheoryData<string> Shared => ["nfs", "cifs", "rexray", "external!", "ceph!", "folder!", "plugin!"];

    private VolumeMap Map => new(Services, Tasks, Nodes, Records);

    [Theory]
    [InlineData("plain", true, true)]
    [InlineData("external", true, true)]
    [InlineData("bind", true, true)]
    [InlineData("folder", true, true)]
    [InlineData("local-persist", true, true)]
    [InlineData("ceph", true, true)]
    [InlineData("plugin", false, true)]
    [InlineData("nfs", false, false)]
    [InlineData("cifs", false, false)]
    [InlineData("rexray", false, false)]
    [InlineData("bind!", false, false)]
    [InlineData("external!", false, false)]
    [InlineData("ceph!", false, false)]
    [InlineData("folder!", false, false)]
    [InlineData("plugin!", false, false)]
    public void A_single_writer_stops_first_and_only_shared_data_lets_a_node_drain(string kind, bool isPinned, bool isAtRisk)
    {
        var plan = Start(kind);
        var spec = plan.Services[0].Spec;
        var facts = new DataFacts(Nodes, Services, Tasks) { Records = Records };
        var cost = NodeCost.Of(Nodes[0], NodeAction.Drain, new(facts), new HashSet<string>());
        Assert.Equal((isPinned, isAtRisk), (spec.PinnedNode() is not null, cost.HasData));
        Assert.Equal(("stop-first", "stop-first"), (spec.UpdateConfig!.Order, spec.RollbackConfig!.Order));
        Assert.Empty(DrainPlan.Of(cost, facts, Abandoned).StartFirst);
        Assert.Equal(!isPinned, plan.Findings.Any(finding => finding.Text.Contains("cut off")));
    }

    [Theory]
    [InlineData(""" "replicas": 2 """)]
    [InlineData(""" "update_config": { "order": "start-first" } """)]
    public void Replicas_and_a_stated_order_start_first(string deploy) =>
        Assert.Equal("start-first", Start("nfs", deploy: deploy).Services[0].Spec.UpdateConfig!.Order);

    [Fact]
    public void A_deployed_writer_gets_its_order_without_a_restart()
    {
        Start("nfs");
        Services[0].Spec.UpdateConfig!.Order = "start-first";
        Assert.False(Start("nfs").Services[0].RestartsTasks);
    }

    [Theory]
    [MemberData(nameof(Shared))]
    [InlineData("plugin")]
    public void A_backup_pins_nothing(string kind)
    {
        Start(kind);
        Assert.Empty(Assert.Single(Map.PlanBackup("media").Services).After);
    }

    [Theory]
    [MemberData(nameof(Shared))]
    public void Replicas_on_several_nodes_are_backed_up_once_from_a_node_that_is_up(string kind)
    {
        Start(kind);
        Tasks.Add(new() { ServiceID = "shop_app", NodeID = "n2", DesiredState = TaskState.Running });
        Assert.Equal("n1", Map.PlanBackup("media").From.ID);
        Nodes[0].Status.State = NodeState.Down;
        Assert.Equal("n2", Map.PlanBackup("media").From.ID);
        Assert.Empty(Recover().Plans);
    }

    [Theory]
    [MemberData(nameof(Shared))]
    public void Beside_a_local_volume_it_is_backed_up_but_neither_moved_nor_recovered(string kind)
    {
        Start(kind, hasLocal: true);
        Assert.Equal(["data", "media"], Map.PlanBackup("data").Names);
        Assert.Equal(["data", "media"], Map.PlanBackup("media").Names);
        Assert.Equal(["data"], Map.Plan("data", "w2", isSaved: false).Names);
        Nodes[0].Status.State = NodeState.Down;
        Assert.Equal(["data"], Assert.Single(Recover().Plans).Names);
    }

    [Theory]
    [MemberData(nameof(Shared))]
    [InlineData("plugin")]
    [InlineData("ceph")]
    public void It_is_restored_only_when_it_is_named(string kind)
    {
        Start(kind, hasLocal: true);
        IEnumerable<string> Restored(RestoreRequest request) => RestorePlanner.PlacesOf(request, Map).SelectMany(request.TargetsIn);
        Assert.Equal(["data"], Restored(new(["data"], new())));
        Assert.Equal(["data", "media"], Restored(new(["media"], new())));
    }

    [Theory]
    [InlineData("plugin", true, "skep volume restore data --to w2")]
    [InlineData("ceph", false, "skep volume use media w2")]
    public void A_recovery_leaves_unknown_storage_to_the_user(string kind, bool hasLocal, string advice)
    {
        Start(kind, hasLocal);
        Nodes[0].Status.State = NodeState.Down;
        Assert.Contains(advice, Assert.Throws<CommandException>(() => NodeRecovery.RefuseUnknown(Recover().Plans[0])).Message);
    }

    [Fact]
    public void The_pause_of_a_service_without_constraints_adds_none()
    {
        Start("nfs");
        Services[0].Spec.Labels![VolumeLabels.Pause] = $"{new PauseNote("media", 1, "", [])}";
        Assert.Empty(Assert.Single(Assert.Single(Pause.Find(Services, Records)).Stopped).Note.Before);
    }

    [Fact]
    public void It_does_not_join_the_local_volumes_of_two_nodes()
    {
        var other = ServiceSpecs.Copy(Start("nfs", hasLocal: true).Services[0].Wanted.Spec);
        (other.Name, other.Mounts()[1].Source) = ("other", "theirs");
        Run(other, "n2");
        Assert.Equal(["data"], Map.PlanBackup("data").Names);
        Assert.Equal(("media", "shop_app, other"), (Map.PlanBackup("media").VolumeNames, Map.PlanBackup("media").ServiceNames));
        Services[0].Spec.Labels![VolumeLabels.Pause] = $"{new PauseNote("data", 1, "n2", ["node.id==n1"])}";
        Assert.DoesNotContain("theirs", Assert.Single(Pause.Find(Services, Records)).Names);
    }

    [Theory]
    [InlineData("nfs", "nothing needs to be copied")]
    [InlineData("external!", "nothing needs to be copied")]
    [InlineData("folder", "skep volume restore media --to")]
    [InlineData("local-persist", "skep volume restore media --to")]
    [InlineData("ceph", "x-shared")]
    public void A_refused_move_says_where_the_data_is(string kind, string advice)
    {
        Start(kind);
        Assert.Contains(advice, Assert.Throws<CommandException>(() => Map.Plan("media", "w2", isSaved: false)).Message);
    }

    [Fact]
    public void A_recorded_volume_that_is_declared_shared_loses_its_pin_and_its_record()
    {
        Start("external");
        var plan = Start("external!");
        Assert.Null(plan.Services[0].Spec.PinnedNode());
        Assert.True(Assert.Single(plan.Volumes) is { OldRecord: not null, NewRecord: null });
    }

    [Fact]
    public void A_declaration_does_not_speak_for_another_project()
    {
        var other = ServiceSpecs.Copy(Start("external").Services[0].Spec);
        (other.Name, other.Labels![DockerLabels.Stack]) = ("bank_db", "bank");
        Run(other);
        Assert.Empty(Start("external!").Volumes);
        Assert.Contains("media", Map.PlanBackup("media").Records.Keys);
    }

    [Theory]
    [InlineData("""["media"]""", "its node's own disk", true)]
    [InlineData("""["./media"]""", "absolute path", false)]
    [InlineData("""["/"]""", "absolute path", false)]
    [InlineData("true", "must be a list", false)]
    public void A_wrong_declaration_is_reported(string declared, string reason, bool isRefusal) =>
        Assert.Equal(isRefusal, Assert.Single(PlanOf("plain", Media, "", declared).Findings, one => one.Text.Contains(reason)).IsRefusal);

    private NodePlan Recover() => NodePlan.Of("w1", null, Services, Tasks, Nodes, isSaved: true, Records);

    /// <param name="kind">With an exclamation mark, it is listed under x-shared.</param>
    private DeployPlan Start(string kind, bool hasLocal = false, string deploy = "")
    {
        var (mount, name) = kind.TrimEnd('!') == "bind" ? (FakeProject.Bind("/mnt/fs/x:/media"), "/mnt/fs/") : (Media, "media");
        var plan = PlanOf(kind.TrimEnd('!'), hasLocal ? $"{mount}, {Data}" : mount, deploy, kind[^1] == '!' ? $"[\"{name}\"]" : "[]");
        Apply(plan);
        return plan;
    }

    private DeployPlan PlanOf(string kind, string mounts, string deploy, string declared)
    {
        var project = new FakeProject { State = new() { Running = Services.ToDictionary(one => one.ID, one => one.Spec) } };
        return Plan(project.Translate($$""" "app": { "image": "app:1", "volumes": [{{mounts}}], "deploy": { {{deploy}} } } """, $$"""
            , "x-shared": {{declared}}, "volumes": {
                "data": { "name": "data" }, "media": { "name": "media", {{s_volumes.GetValueOrDefault(kind, s_volumes["plain"])}} } }
            """));
    }
}
