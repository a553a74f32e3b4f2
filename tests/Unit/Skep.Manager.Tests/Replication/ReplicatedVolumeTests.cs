using Skep.Docker;
using Skep.Leader;
using Skep.Leader.Replicas;
using Skep.Replication;
using Skep.State;
using Skep.UnitTests.Leader;
using Skep.Wire;
using Xunit;
using AgentRequest = Skep.Wire.ReplicaReport.Types.Request;

namespace Skep.UnitTests.Replication;

/// <summary>Single stories of a replicated volume, with the real leader and agents.</summary>
public sealed class ReplicatedVolumeTests
{
    private const string Name = ReplicaCluster.Name;

    private readonly ReplicaCluster _cluster = new();

    private LoopHarness Leader => _cluster.Leader;

    private string Owner => _cluster.Volume.Owner.NodeId;

    [Fact]
    public void The_standby_takes_over_despite_the_pin_and_the_former_owner_returns_as_the_standby()
    {
        _cluster.PowerOff("a");
        Assert.InRange(_cluster.RunUntil(() => _cluster.IsWriting, seconds: 60), 10, 20);
        Assert.Equal("b", Assert.Single(Leader.RunningTasksOf(_cluster.Service)).NodeId);
        Assert.Contains(Leader.Picture.HealthReport.Problems, problem => problem.Cause.Name == "single-copy");

        _cluster.PowerOn("a");
        _cluster.RunUntil(() => _cluster.IsWhole, seconds: 30);
        Assert.Equal(("b", "a"), (Owner, _cluster.Status!.Standby));
        Assert.DoesNotContain(Leader.Picture.HealthReport.Problems, problem => problem.Cause.Name == "single-copy");
    }

    [Fact]
    public void The_owner_keeps_the_volume_when_only_the_link_fails()
    {
        var task = Assert.Single(Leader.RunningTasksOf(_cluster.Service)).Id;
        _cluster.CutOff.Add("a");
        _cluster.Run(60);
        Assert.Equal(("a", true, task), (Owner, _cluster.IsWriting, Assert.Single(Leader.RunningTasksOf(_cluster.Service)).Id));
    }

    [Fact]
    public void A_paired_volume_works_without_managers_and_freezes_if_its_link_fails_too()
    {
        _cluster["a"].ReachesManagers = _cluster["b"].ReachesManagers = false;
        _cluster.Run(300);
        Assert.True(_cluster.IsWriting);
        _cluster.CutOff.Add("b");
        _cluster.Run(60);
        Assert.False(_cluster.IsWriting);
        _cluster.CutOff.Clear();
        _cluster.RunUntil(() => _cluster.IsWriting, seconds: 5);
    }

    [Fact]
    public void A_third_host_replaces_an_absent_standby_which_never_learns_the_new_secret()
    {
        _cluster.PowerOff("b");
        Assert.InRange(_cluster.RunUntil(() => _cluster.Status!.Standby == "c" && _cluster.IsWhole, seconds: 700), 600, 620);
        _cluster.PowerOn("b");
        _cluster.Run(10);
        Assert.False(_cluster["b"].IsConfigured);
        Assert.DoesNotContain(CopyAction.Delete, _cluster["b"].Actions);
        Assert.DoesNotContain(_cluster.Volume.Secret, $"{_cluster["b"].Stored}", StringComparison.Ordinal);
    }

    [Fact]
    public void Each_new_standby_gets_ten_minutes_to_connect()
    {
        _cluster.CutOff.UnionWith(["b", "c"]);
        _cluster.RunUntil(() => _cluster.Status!.Standby == "c", seconds: 700);
        Assert.InRange(_cluster.RunUntil(() => _cluster.Status!.Standby == "b", seconds: 700), 590, 620);
    }

    [Theory]
    [InlineData("request")]
    [InlineData("removal")]
    public void The_standby_is_replaced_at_once_and_the_service_keeps_running(string cause)
    {
        var task = Assert.Single(Leader.RunningTasksOf(_cluster.Service)).Id;
        if (cause == "request")
            ReplaceStandby("c");
        else
            Leader.Call<RemoveNodeResponse>(new RemoveNodeRequest { NodeId = "b", Force = true });
        _cluster.RunUntil(() => _cluster.Status!.Standby == "c" && _cluster.IsWhole, seconds: 15);
        Assert.Equal((task, false), (Assert.Single(Leader.RunningTasksOf(_cluster.Service)).Id, _cluster.Status!.IsReplacing));
    }

    [Fact]
    public void The_owner_returns_to_its_standby_if_the_next_one_is_drained_meanwhile()
    {
        ReplaceStandby("c");
        Leader.SetAvailability("c", NodeSpec.Types.Availability.Drain);
        _cluster.RunUntil(() => _cluster.IsWhole, seconds: 15);
        Assert.Equal("b", _cluster.Status!.Standby);
        Assert.Contains("c cannot take", Assert.Throws<ControlException>(() => ReplaceStandby("c")).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StandbyObstacle.NotActive)]
    [InlineData(StandbyObstacle.Constraints)]
    [InlineData(StandbyObstacle.NoRoom)]
    public void A_standby_that_could_not_run_the_service_is_a_problem_and_gets_no_move(StandbyObstacle obstacle)
    {
        Leader.UpdateNode("a", node => node.Description.Resources = new() { MemoryBytes = 1000 << 20 });
        Leader.UpdateNode("b", node => node.Description.Resources = new() { MemoryBytes = 500 << 20 });
        if (obstacle == StandbyObstacle.NotActive)
            Leader.SetAvailability("b", NodeSpec.Types.Availability.Drain);
        else if (obstacle == StandbyObstacle.Constraints)
            Leader.UpdateService(_cluster.Service, spec => spec.Task.Placement.Constraints.Add("node.labels.disk==ssd"));
        else
            Leader.UpdateService(_cluster.Service, spec => spec.Task.Resources = new() { Reservations = new() { MemoryBytes = 6 << 27 } });
        _cluster.Run(30);
        Assert.Equal(obstacle, _cluster.Status!.Obstacle);
        Assert.Contains(Leader.Picture.HealthReport.Problems, problem => problem.Cause.Name == "unfit-standby");
        Assert.Throws<ControlException>(() => Leader.Call<ReplicatedVolume>(new MoveReplicaRequest { Name = Name, NodeId = "b" }));
    }

    [Fact]
    public void A_volume_that_no_service_uses_is_deleted_without_a_copy_also_on_a_host_that_returns()
    {
        var discard = new UnreplicateVolumeRequest { Name = Name, Discard = true };
        Assert.Throws<ControlException>(() => Leader.Call<ReplicatedVolume>(discard));
        Leader.Call<RemoveServiceResponse>(new RemoveServiceRequest { ServiceId = _cluster.Service });
        _cluster.PowerOff("b");
        Leader.Call<ReplicatedVolume>(discard);
        _cluster.Run(60);
        _cluster.PowerOn("b");
        _cluster.RunUntil(() => Leader.State.Replicas.Count == 0, seconds: 30);
        Assert.All([_cluster["a"], _cluster["b"]], host => Assert.Single(host.Actions, CopyAction.Delete));
        Assert.DoesNotContain(CopyAction.CopyOut, _cluster["a"].Actions);
    }

    [Fact]
    public void A_standby_that_lacks_writes_waits_for_a_person_who_is_told_both_choices()
    {
        _cluster.PowerOff("b");
        _cluster.Run(10);
        _cluster.PowerOff("a");
        _cluster.PowerOn("b");
        _cluster.Run(300);
        Assert.Equal(("a", false), (Owner, _cluster["b"].Model.IsPrimary));
        var problem = Assert.Single(Leader.Picture.HealthReport.Problems, problem => problem.Subject.Id == _cluster.Service);
        Assert.StartsWith("start a, which loses nothing", problem.Remedy.Text, StringComparison.Ordinal);
        Assert.Equal($"skep volume use {Name} b", Assert.Single(problem.Remedy.Commands).Line);

        _cluster.World = _cluster.World with { A = _cluster.World.A with { IsAlone = false }, B = _cluster.World.B with { HasAll = true } };
        Leader.Call<ReplicatedVolume>(new MoveReplicaRequest { Name = Name, NodeId = "b", Force = true });
        _cluster.RunUntil(() => _cluster.IsWriting, seconds: 20);
        _cluster.PowerOn("a");
        _cluster.RunUntil(() => _cluster.IsWhole, seconds: 20);
        Assert.Equal(2, _cluster["a"].Stored!.Copy);
    }

    [Theory]
    [InlineData("drain")]
    [InlineData("dead engine")]
    [InlineData("dead disk")]
    [InlineData("move")]
    public void The_owner_hands_over(string cause)
    {
        switch (cause)
        {
            case "drain": Leader.SetAvailability("a", NodeSpec.Types.Availability.Drain); break;
            case "dead engine": Leader.LoseNode("a"); break;
            case "move": Leader.Call<ReplicatedVolume>(new MoveReplicaRequest { Name = Name, NodeId = "b" }); break;
            default: (_cluster["a"].IsDiskBroken, _cluster["a"].Model) = (true, _cluster.World.A with { Disk = DiskState.Diskless }); break;
        }
        _cluster.RunUntil(() => _cluster["b"].IsServing && _cluster.RunsTask("b"), seconds: 45);
        Assert.Equal(cause != "dead disk", _cluster.World.A is { HasAll: true, IsUpToDate: true });
    }

    [Fact]
    public void The_standby_keeps_the_room_and_learns_the_image_of_the_service()
    {
        static void Reserve(ServiceSpec spec) => spec.Task.Resources = new() { Reservations = new() { MemoryBytes = 600 << 20 } };
        foreach (var node in ReplicaWorld.Nodes)
            Leader.UpdateNode(node, changed => changed.Description.Resources = new() { MemoryBytes = 1000 << 20 });
        Leader.UpdateService(_cluster.Service, Reserve);
        _cluster.Run(30);
        var other = Leader.CreateService(Specs.Replicated("other", 3, Reserve));
        _cluster.PowerOff("a");
        _cluster.RunUntil(() => _cluster.IsWriting, seconds: 30);
        Assert.Equal("c", Assert.Single(Leader.RunningTasksOf(other)).NodeId);
        Assert.Equal("app:1", Assert.Single(ReplicaTasks.ImagesFor(Leader.State, "a")).Name);
        Assert.Empty(ReplicaTasks.ImagesFor(Leader.State, "c"));

        _cluster.PowerOn("a");
        Leader.Call<ReplicatedVolume>(new UnreplicateVolumeRequest { Name = Name });
        _cluster.Run(120);
        Assert.Contains("a", Leader.RunningTasksOf(other).Select(task => task.NodeId));
    }

    [Fact]
    public void A_half_restored_volume_stays_stopped_after_a_takeover()
    {
        WriteRecord(VolumeRecord.Parse(_cluster.Record)! with { IsRestoring = true });
        _cluster.PowerOff("a");
        _cluster.Run(120);
        Assert.Equal(("b", true), (Owner, VolumeRecord.Parse(_cluster.Record)!.IsRestoring));
        Assert.Empty(Leader.RunningTasksOf(_cluster.Service));
    }

    [Fact]
    public void Nobody_but_the_leader_decides_what_the_record_says()
    {
        var (record, status) = (VolumeRecord.Parse(_cluster.Record)!, _cluster.Status);
        WriteRecord(record.On("c", "c"));
        Assert.Equal(("a", status), (VolumeRecord.Parse(_cluster.Record)!.NodeId, _cluster.Status));
        Leader.Call<RemoveConfigResponse>(new RemoveConfigRequest { ConfigId = Leader.State.Configs.ByName(record.ConfigName)!.Id });
        Assert.Equal(("a", status), (VolumeRecord.Parse(_cluster.Record)!.NodeId, _cluster.Status));

        var other = new VolumeRecord("plain", "id", "a", "a");
        var forged = new Annotations { Name = other.ConfigName, Labels = { other.ToLabels(), status!.ToLabels() } };
        var data = Google.Protobuf.ByteString.CopyFrom(VolumeRecord.Content);
        Leader.Call<CreateConfigResponse>(new CreateConfigRequest { Spec = new() { Annotations = forged, Data = data } });
        Assert.False(VolumeRecord.Parse(Leader.State.Configs.ByName(other.ConfigName)!.Spec.Annotations.Labels)!.IsReplicated);
    }

    [Theory]
    [InlineData("c", true)]
    [InlineData("stranger", false)]
    public void Other_nodes_get_no_grant_and_no_secret_and_change_nothing(string node, bool seesPairing)
    {
        Leader.AddNode("stranger");
        var before = _cluster.Volume;
        foreach (var request in Enum.GetValues<AgentRequest>())
        {
            var answer = Report(node, request);
            Assert.Equal((false, seesPairing ? "" : null), (answer.IsGranted, answer.Volume?.Secret));
        }
        Assert.Same(before, _cluster.Volume);
    }

    [Fact]
    public void The_standby_can_only_ask_for_a_grant()
    {
        _cluster.CutOff.Add("b");
        _cluster.Run(5);
        var before = (_cluster.Volume.Pairing, _cluster.Volume.Phase);
        Assert.All(Enum.GetValues<AgentRequest>(), request => Assert.False(Report("b", request).IsGranted));
        Assert.Equal(before, (_cluster.Volume.Pairing, _cluster.Volume.Phase));
    }

    [Fact]
    public void It_grows_but_does_not_shrink()
    {
        Leader.Call<ReplicatedVolume>(new ReplicateVolumeRequest { Name = Name, Size = 2L << 30 });
        Assert.True(_cluster.Status!.IsGrowing);
        _cluster.RunUntil(() => !_cluster.Status!.IsGrowing, seconds: 10);
        Assert.Equal([CopyAction.Resize, CopyAction.Grow], _cluster["a"].Actions.TakeLast(2));
        Assert.Throws<ControlException>(() => Leader.Call<ReplicatedVolume>(new ReplicateVolumeRequest { Name = Name, Size = 1L << 30 }));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void A_growth_without_room_holds_no_failover_up_and_can_be_cancelled(string full)
    {
        _cluster[full].IsDiskFull = true;
        Resize(900L << 30);
        _cluster.Run(20);
        Assert.True(_cluster.Status is { Size: 1L << 30, IsGrowing: true, Error.Length: > 0 });
        foreach (var host in (string[])["a", "b"])
        {
            _cluster.PowerOff(host);
            _cluster.RunUntil(() => _cluster.IsWriting, seconds: 40);
            _cluster.PowerOn(host);
            _cluster.RunUntil(() => _cluster.IsWhole, seconds: 40);
        }
        Resize(1L << 30);
        _cluster.Run(10);
        Assert.True(_cluster.Status is { IsGrowing: false, Error: "" }, _cluster.Trace);
        Assert.All([_cluster["a"], _cluster["b"]], host => Assert.Equal(1L << 30, host.Stored!.Size));
        Assert.DoesNotContain(CopyAction.Grow, _cluster.Hosts.SelectMany(host => host.Actions));
    }

    [Fact]
    public void A_growth_cannot_be_cancelled_once_the_file_system_may_have_grown()
    {
        Resize(2L << 30);
        _cluster.InTransit = () => _cluster["a"].Actions.Contains(CopyAction.Grow);
        _cluster.Run(10);
        Assert.True(_cluster.Status!.IsGrowing && _cluster["a"].Actions.Contains(CopyAction.Grow));
        Assert.Throws<ControlException>(() => Resize(1L << 30));
    }

    [Fact]
    public void A_conversion_back_without_room_can_be_cancelled()
    {
        _cluster["a"].IsDiskFull = true;
        Leader.Call<ReplicatedVolume>(new UnreplicateVolumeRequest { Name = Name });
        _cluster.Run(20);
        Assert.False(_cluster.IsWriting);
        Resize(1L << 30);
        _cluster.RunUntil(() => _cluster.IsWhole, seconds: 20);
    }

    [Fact]
    public void What_was_copied_out_before_a_cancellation_is_copied_again()
    {
        var owner = _cluster["a"];
        _cluster.InTransit = () => owner.Actions.Contains(CopyAction.CopyOut);
        Leader.Call<ReplicatedVolume>(new UnreplicateVolumeRequest { Name = Name });
        _cluster.Run(20);
        Assert.Single(owner.Actions, CopyAction.CopyOut);
        Resize(1L << 30);
        _cluster.InTransit = () => false;
        _cluster.RunUntil(() => _cluster.IsWhole, seconds: 20);
        Leader.Call<ReplicatedVolume>(new UnreplicateVolumeRequest { Name = Name });
        _cluster.RunUntil(() => Leader.State.Replicas.Count == 0, seconds: 30);
        Assert.Equal(2, owner.Actions.Count(action => action == CopyAction.CopyOut));
    }

    [Fact]
    public void Engines_mount_the_device_until_it_is_converted_back_and_then_the_state_has_its_former_format()
    {
        var spec = Leader.State.Services[_cluster.Service].Spec.Task;
        var mount = Assert.Single(ReplicaTasks.ForEngine(Leader.State, spec)!.Container.Mounts);
        Assert.Equal($"skep-replica.{_cluster.Id}", mount.Source);
        Assert.Equal($"/run/skep-replicas/{_cluster.Id}.device", mount.VolumeOptions.DriverConfig.Options["device"]);
        Assert.Equal(5u, StateSnapshot.Capture(Leader.State).Format);

        Leader.Call<ReplicatedVolume>(new UnreplicateVolumeRequest { Name = Name });
        _cluster.RunUntil(() => Leader.State.Replicas.Count == 0 && _cluster.RunsTask("a"), seconds: 30);
        _cluster.Run(2);
        Assert.Null(ReplicaTasks.ForEngine(Leader.State, spec));
        Assert.Null(_cluster.Status);
        Assert.Single(_cluster["a"].Actions, CopyAction.CopyOut);
        Assert.All(_cluster.Hosts, host => Assert.Null(host.Stored));
        Assert.Equal(1u, StateSnapshot.Capture(Leader.State).Format);
    }

    [Fact]
    public void An_abandoned_volume_keeps_its_files_and_starts_no_task_on_the_empty_plain_one()
    {
        _cluster.PowerOff("a");
        Leader.Call<ReplicatedVolume>(new UnreplicateVolumeRequest { Name = Name, Force = true });
        _cluster.PowerOn("a");
        _cluster.Run(60);
        Assert.Empty(Leader.RunningTasksOf(_cluster.Service));
        Assert.True(VolumeRecord.Parse(_cluster.Record)!.IsMissing);
        Assert.DoesNotContain(CopyAction.Delete, _cluster.Hosts.SelectMany(host => host.Actions));
    }

    private void ReplaceStandby(string node) => Leader.Call<ReplicatedVolume>(new MoveReplicaRequest { Name = Name, StandbyId = node });

    private ReplicaAnswer Report(string node, AgentRequest request) => Leader.Call<ReplicaAnswer>(
        new ReplicaReport { VolumeId = _cluster.Id, NodeId = node, Epoch = _cluster.Volume.Epoch, Request = request, Status = new() });

    private void WriteRecord(VolumeRecord record)
    {
        var config = Leader.State.Configs.ByName(record.ConfigName)!.Clone();
        config.Spec.Annotations = new() { Name = record.ConfigName, Labels = { record.ToLabels() } };
        Leader.Call<UpdateConfigResponse>(
            new UpdateConfigRequest { ConfigId = config.Id, ConfigVersion = config.Meta.Version, Spec = config.Spec });
    }

    private void Resize(long size) => Leader.Call<ReplicatedVolume>(new ReplicateVolumeRequest { Name = Name, Size = size });
}
