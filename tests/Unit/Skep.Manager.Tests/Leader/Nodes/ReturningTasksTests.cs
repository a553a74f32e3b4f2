using Google.Protobuf;
using Skep.Docker;
using Skep.Leader;
using Skep.Manager;
using Xunit;

namespace Skep.UnitTests.Leader.Nodes;

/// <summary>The node h1 was down, and returns with its task still running.</summary>
public sealed class ReturningTasksTests
{
    private readonly LoopHarness _cluster = new(ManagerRules.Create);

    public ReturningTasksTests() => _cluster.AddNode("h1");

    [Theory]
    [InlineData("global")]
    [InlineData("replicated")]
    [InlineData("recorded")]
    [InlineData("never restarted")]
    [InlineData("session held")]
    public void It_is_kept_and_its_pending_replacement_is_removed(string kind)
    {
        if (kind == "recorded")
            Record("h1");
        var (service, task) = StartAndLose(kind == "global" ? Specs.Global("app") : Specs.Replicated("app", 1, spec =>
        {
            Mount(spec);
            if (kind == "never restarted")
                spec.Task.Restart = new() { Condition = Wire.RestartPolicy.Types.RestartCondition.None };
        }));

        if (kind == "session held")
            _cluster.Call(new NodeHeld("h1", _cluster.State.Sessions["h1"].SessionId));
        else
            Return();
        // With the node's return, so that no assignment can say otherwise.
        Assert.Equal(Wire.TaskState.Running, _cluster.Follower.Tasks.Find(task)!.DesiredState);
        Wake();
        Assert.Equal([task], _cluster.TasksOf(service).Select(one => one.Id));
        Assert.Single(_cluster.RunningTasksOf(service));
    }

    [Theory]
    [InlineData("replaced")]
    [InlineData("engine restarted")]
    [InlineData("updated")]
    [InlineData("scaled down")]
    [InlineData("drained")]
    [InlineData("constraint")]
    [InlineData("data is elsewhere")]
    [InlineData("data is held")]
    public void It_is_stopped_if_it_no_longer_belongs_there(string reason)
    {
        var (service, task) = StartAndLose(Specs.Replicated("app", 1, Mount));
        switch (reason)
        {
            case "replaced": _cluster.AddNode("h2"); break;
            case "updated": _cluster.SetImage(service, "app:2"); break;
            case "scaled down": _cluster.Scale(service, 0); break;
            case "drained": _cluster.SetAvailability("h1", Wire.NodeSpec.Types.Availability.Drain); break;
            case "constraint": _cluster.UpdateService(service, spec => spec.Task.Placement = new() { Constraints = { "node.id==h2" } }); break;
            case "data is elsewhere": Record("h2"); break;
            case "data is held": Record("h1", isHeld: true); break;
        }
        _cluster.Settle();

        Return(isResumed: reason != "engine restarted");
        Assert.False(_cluster.State.Tasks.Find(task)!.IsWanted);
        Wake();
        Assert.DoesNotContain(_cluster.RunningTasksOf(service), one => one.Id == task);
    }

    [Fact]
    public void A_kept_task_that_has_died_meanwhile_is_restarted()
    {
        var (service, task) = StartAndLose(Specs.Global("app"));
        Return();
        _cluster.Engines.Fail(task);
        Wake();
        Assert.NotEqual(task, Assert.Single(_cluster.RunningTasksOf(service)).Id);
    }

    private static void Mount(Wire.ServiceSpec spec) =>
        spec.Task.Container.Mounts.Add(new Wire.Mount { Type = Wire.Mount.Types.Type.Volume, Source = "data", Target = "/data" });

    private (string Service, string Task) StartAndLose(Wire.ServiceSpec spec)
    {
        var service = _cluster.CreateService(spec);
        _cluster.Settle();
        var task = Assert.Single(_cluster.RunningTasksOf(service)).Id;
        _cluster.LoseNode("h1");
        _cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(_cluster.RunningTasksOf(service));
        return (service, task);
    }

    private void Return(bool isResumed = true) => _cluster.Call(new NodeArrived("h1", null, "", _cluster.Run, "again") { IsResumed = isResumed });

    private void Wake()
    {
        _cluster.Engines.Dead.Clear();
        _cluster.Engines.Wake();
        _cluster.Advance(TimeSpan.FromMinutes(2));
    }

    private void Record(string node, bool isHeld = false)
    {
        var record = new VolumeRecord("data", "id", node, node) { IsHeld = isHeld };
        _cluster.Call<Wire.CreateConfigResponse>(new Wire.CreateConfigRequest
        {
            Spec = new()
            {
                Annotations = new() { Name = record.ConfigName, Labels = { record.ToLabels() } },
                Data = ByteString.CopyFrom(VolumeRecord.Content),
            },
        });
    }
}
