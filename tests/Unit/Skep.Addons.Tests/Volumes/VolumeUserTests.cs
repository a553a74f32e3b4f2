using Skep.Client;
using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.UnitTests.Planning;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;
using Xunit;

namespace Skep.UnitTests.Volumes;

/// <summary>Global and removed services count as users of a volume.</summary>
public sealed class VolumeUserTests : PlanFixture
{
    public VolumeUserTests() => Deploy(Wanted("db", "data"));

    private VolumeMap Map => new(Services, Tasks, Nodes, Records);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_recorded_copy_is_backed_up_beside_a_global_service(bool isReadOnly)
    {
        AddGlobal(isReadOnly);
        var plan = Map.PlanBackup("data");
        Assert.Equal(("n1", "db"), (plan.From.ID, plan.ServiceNames));
        Assert.Equal(!isReadOnly, plan.Notes.Any(note => note.Contains("logs")));
    }

    [Theory]
    [InlineData("w2", false)]
    [InlineData(null, true)]
    public void A_move_or_restore_names_a_global_reader_and_refuses_a_global_writer(string? to, bool isSaved)
    {
        AddGlobal(isReadOnly: true);
        Assert.Contains("logs", Assert.Single(Map.Plan("data", to, isSaved).Notes));
        AddGlobal(isReadOnly: false);
        Assert.Contains("--constraint-add 'node.id!=n1'", Assert.Throws<CommandException>(() => Map.Plan("data", to, isSaved)).Message);
    }

    [Fact]
    public void The_volume_of_a_removed_service_is_backed_up()
    {
        Remove("db");
        Assert.Equal("n1", Assert.Single(VolumeBackup.ByProject([new(Map.PlanBackup("data"), [])]))[0].Plan.From.ID);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_volumes_of_removed_services_are_recovered_onto_one_node(bool isNodeRemoved)
    {
        Deploy(Wanted("db", "data", "wal"));
        Remove("db");
        Nodes.Add(Worker("n5", "w3"));
        Nodes[0].Status.State = NodeState.Down;
        Nodes.RemoveRange(0, isNodeRemoved ? 1 : 0);
        Assert.Equal([("data", "n2"), ("wal", "n2")], Recover().Plans.Select(plan => (plan.VolumeNames, plan.To.ID)));
    }

    [Fact]
    public void A_record_with_the_old_id_of_a_rejoined_host_is_recovered()
    {
        Nodes[0] = Worker("n5", "w1");
        Run(Placed(Wanted("db", "data"), "node.hostname==w1").Spec, "n5");
        var all = Recover();
        Assert.Equal(("n1", "n5", "data"), (all.Node.ID, all.Rejoined?.ID, Assert.Single(all.Plans).VolumeNames));
    }

    [Fact]
    public void A_service_that_runs_on_another_copy_is_named_and_left_alone()
    {
        Nodes[0].Status.State = NodeState.Down;
        Run(Wanted("db", "data").Spec, "n2");
        Assert.Empty(Recover().Plans);
        Assert.Contains("skep volume use data w2", Assert.Single(Recover().Faults));
    }

    [Fact]
    public void A_service_that_waits_for_a_bind_mount_is_named_and_is_not_up_to_date()
    {
        var web = With(Wanted("web", "/srv/www"), spec => spec.Mounts()[0].Type = "bind") with { Home = "n1" };
        Deploy(Wanted("db", "data"), web);
        Nodes[0].Status.State = NodeState.Down;
        Assert.DoesNotContain(PlanText.Lines(Plan(Wanted("db", "data"), web)), line => line.Contains("up to date"));
        Assert.Contains("--abandon-volume /srv/www", Assert.Single(Recover().Faults));
    }

    private NodePlan Recover() => NodePlan.Of("w1", null, Services, Tasks, Nodes, isSaved: true, Records);

    private void AddGlobal(bool isReadOnly)
    {
        Run(With(Wanted("logs", "data"), spec => (spec.Mode, spec.Mounts()[0].ReadOnly) = (new() { Global = new() }, isReadOnly)).Spec);
        Tasks.Add(new() { ServiceID = "logs", NodeID = "n2", DesiredState = TaskState.Running });
    }
}
