using Skep.Client;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Planning;
using Skep.Planning.Nodes;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;
using Skep.Stacks.Nodes;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>What x-replicated changes in a plan, and when it is refused.</summary>
public sealed class ReplicaPlanTests : PlanFixture
{
    private const long GiB = 1L << 30;

    private static readonly WantedService s_db = Wanted("db", "data");

    private readonly Dictionary<string, ReplicationStatus> _replications = [];
    private readonly Dictionary<(string, string), TimeSpan?> _roundTrips = [];

    public ReplicaPlanTests()
    {
        foreach (var node in Nodes.Take(2))
            (node.Spec.Labels![ReplicaLabels.Host], node.Spec.Labels[ReplicaLabels.Address]) = ("true", "198.18.0.1");
        Nodes[0].Spec.Role = SwarmRole.Manager;
    }

    private ReplicaMovePlan Moves => new(Records["data"], _replications["data"], Nodes, Services);

    private string Third => Nodes[2].Description.Hostname;

    [Fact]
    public void An_existing_volume_is_converted_where_it_is_and_its_service_loses_the_pin()
    {
        Deploy(s_db);
        var plan = PlanOf(GiB, s_db);
        Assert.Equal("will be replicated from w1 to w2, and reserves 1G on each. Its services stop while its data is copied",
            $"{Assert.Single(plan.Replicas)}");
        Assert.Empty(plan.Services[0].Spec.Constraints());
        Assert.Empty(plan.Refusals);
    }

    [Fact]
    public void A_new_volume_gets_a_prepared_host()
    {
        AddThirdHost();
        Nodes[0].Spec.Labels!.Clear();
        Assert.Equal(["n2", "n3"], PlanOf(GiB, s_db).Replicas.SelectMany(step => new[] { step.Owner.Id, step.Standby.Id }).Order());
    }

    [Fact]
    public void Data_on_a_host_that_is_not_prepared_is_refused_without_the_advice_to_abandon_it()
    {
        Deploy(s_db);
        AddThirdHost();
        Nodes[0].Spec.Labels!.Clear();
        Assert.StartsWith("data: its data is on w1. Set 'replicated-volumes: true'", Assert.Single(PlanOf(GiB, s_db).Refusals).Text,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("two managers", "needs 3 of Skep's managers")]
    [InlineData("no host", "needs two active hosts")]
    [InlineData("one host", "needs a second active host")]
    [InlineData("two sites", "needs a second active host")]
    [InlineData("constraint", "needs a second active host")]
    [InlineData("reservation", "needs a second active host")]
    [InlineData("another volume", "db also mounts logs")]
    [InlineData("global", "db is a global service")]
    public void What_could_not_fail_over_is_refused(string cause, string reason)
    {
        var service = s_db;
        switch (cause)
        {
            case "two managers": Nodes[0].Spec.Role = SwarmRole.Worker; break;
            case "no host": Nodes.ForEach(node => node.Spec.Labels?.Clear()); break;
            case "one host": Nodes[1].Spec.Labels!.Clear(); break;
            case "two sites": Nodes[1].Spec.Labels!["site"] = "ams"; break;
            case "constraint": service = Placed(s_db, "node.hostname==w1"); break;
            case "reservation":
                service = With(s_db, spec => spec.TaskTemplate.Resources = new() { Reservations = new() { MemoryBytes = 1024 * GiB } });
                break;
            case "another volume": service = Wanted("db", "data", "logs"); break;
            default: service = With(s_db, spec => spec.Mode = new() { Global = new() }); break;
        }
        Assert.Contains(reason, Refusal(PlanOf(GiB, service)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0.3, false)]
    [InlineData(12, true)]
    public void A_slow_link_gets_a_warning(double milliseconds, bool isSlow)
    {
        Deploy(s_db);
        _roundTrips[("n1", "n2")] = TimeSpan.FromMilliseconds(milliseconds);
        var plan = PlanOf(GiB, s_db);
        Assert.Empty(plan.Refusals);
        Assert.Equal(isSlow, plan.Findings.Any(finding => finding.Text.Contains("round trip of 12.0 ms", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_move_elsewhere_than_to_the_standby_first_replaces_that()
    {
        Replicate();
        Assert.Empty(Moves.MoveTo(Nodes[0]));
        Assert.Equal("HandOver w1 w2", Show(Moves.MoveTo(Nodes[1])));
        Assert.Contains("replicated-volumes: true", Assert.Throws<CommandException>(() => Moves.MoveTo(Nodes[2])).Message,
            StringComparison.Ordinal);
        AddThirdHost();
        Assert.Equal($"ReplaceStandby w2 {Third}, HandOver w1 {Third}", Show(Moves.MoveTo(Nodes[2])));
    }

    [Fact]
    public void An_emptied_node_keeps_a_copy_only_if_no_other_host_can_have_it()
    {
        Replicate();
        Assert.Empty(Moves.Leave(Nodes[2], to: null));
        Assert.Equal("HandOver w1 w2, KeepStandby w1 w1", Show(Moves.Leave(Nodes[0], to: null)));
        AddThirdHost();
        Assert.Equal($"HandOver w1 w2, ReplaceStandby w1 {Third}", Show(Moves.Leave(Nodes[0], to: null)));
        Assert.Equal($"ReplaceStandby w2 {Third}", Show(Moves.Leave(Nodes[1], to: null)));
        Assert.Equal($"ReplaceStandby w2 {Third}, HandOver w1 {Third}, ReplaceStandby w1 w2", Show(Moves.Leave(Nodes[0], Nodes[2])));
    }

    [Fact]
    public void A_copy_that_may_lack_writes_is_used_only_on_request_and_while_the_owner_is_lost()
    {
        Replicate();
        _replications["data"] = _replications["data"] with { State = ReplicationState.Single };
        Assert.Throws<CommandException>(() => Moves.Use(Nodes[1]));
        Nodes[0].Status.State = NodeState.Down;
        Assert.Throws<CommandException>(() => Moves.MoveTo(Nodes[1]));
        Assert.Throws<CommandException>(() => Moves.Use(Nodes[2]));
        Assert.Equal("Force w1 w2", Show(Moves.Use(Nodes[1])));
    }

    [Fact]
    public void After_a_failover_nothing_is_left_to_do()
    {
        Replicate();
        Records["data"] = Records["data"] with { NodeId = "n2", Hostname = "w2" };
        _replications["data"] = new(ReplicationState.Single, GiB, "n1", "w1");
        (Nodes[0].Status.State, Tasks[0].NodeID) = (NodeState.Down, "n2");
        Assert.True(PlanOf(GiB, s_db) is { IsEmpty: true, HasRecords: false, Findings: [], VolumesToSearch: [] });
    }

    [Fact]
    public void A_deployer_keeps_it_and_only_an_admin_grows_or_reverts_it()
    {
        Replicate();
        var deployer = Permit.Parse("deployer:shop");
        Assert.DoesNotContain(PlanOf(GiB, WithVariable(s_db, "2"), deployer).Refusals,
            finding => finding.Place == ReplicaLabels.ComposeKey);
        foreach (var (size, change) in new[] { (2 * GiB, ReplicaChange.Grow), (0, ReplicaChange.Revert) })
        {
            Assert.Equal(change, Assert.Single(PlanOf(size, s_db).Replicas).Change);
            Assert.Contains("only an admin", Refusal(PlanOf(size, s_db, deployer)), StringComparison.Ordinal);
        }
        Assert.Contains("cannot shrink", Refusal(PlanOf(GiB / 2, s_db)), StringComparison.Ordinal);
        Assert.Equal(["node.id==n1"], PlanOf(0, s_db).Services[0].Spec.Constraints());
    }

    [Theory]
    [InlineData(ReplicationState.InSync, true)]
    [InlineData(ReplicationState.Reverting, false)]
    public void The_former_file_cancels_a_change_that_a_killed_command_has_left(ReplicationState state, bool isGrowing)
    {
        Replicate();
        _replications["data"] = _replications["data"] with { State = state, IsGrowing = isGrowing };
        Assert.True(PlanOf(GiB, s_db) is { Replicas: [{ Change: ReplicaChange.Keep, Size: GiB }], Findings: [] });
    }

    [Fact]
    public void A_global_service_is_refused_without_a_search_or_the_advice_to_abandon_the_data()
    {
        Replicate();
        var plan = PlanOf(GiB, With(s_db, spec => spec.Mode = new() { Global = new() }));
        Assert.Empty(plan.VolumesToSearch);
        Assert.DoesNotContain(plan.Refusals, finding => finding.Text.Contains(PlanOptions.AbandonOption, StringComparison.Ordinal));
    }

    [Fact]
    public void A_rollback_and_a_project_that_borrows_the_volume_leave_it_replicated()
    {
        Deploy(s_db);
        Replicate();
        var rollback = Planner.Plan(Releases[0].Content! with { Replicated = null }, Facts(null), new() { Restores = Releases[0] });
        var borrowed = PlanOf(0, With(s_db, spec => spec.TaskTemplate.ContainerSpec!.Mounts![0].VolumeOptions = null));
        Assert.All([rollback, borrowed], plan => Assert.True(plan is { Replicas: [] } && plan.Services[0].Spec.Constraints() is []));
    }

    [Fact]
    public void Its_owner_can_be_drained_but_not_removed()
    {
        Replicate();
        var assessment = new NodeAssessment(new(Nodes, Services, Tasks) { Records = Records });
        Assert.True(NodeCost.Of(Nodes[0], NodeAction.Drain, assessment) is { AtRisk: [] } drain && !drain.WaitingServices.Any());
        var refusal = NodeCost.Refusal([NodeCost.Of(Nodes[0], NodeAction.Remove, assessment)], Abandoned);
        Assert.Contains("data is replicated. First move it to its standby: skep volume move data NODE", refusal!.Value.Details);
    }

    private static string Show(List<ReplicaMove> moves) =>
        string.Join(", ", moves.Select(move => $"{move.Kind} {move.From} {move.Target}"));

    private void AddThirdHost() => (Nodes[2].Spec.Labels, Nodes[2].Spec.Availability) = (Nodes[1].Spec.Labels, "active");

    private void Replicate()
    {
        Apply(PlanOf(GiB, s_db));
        Records["data"] = Records["data"] with { IsReplicated = true, FirstStart = FirstStart.Passed };
        _replications["data"] = new(ReplicationState.InSync, GiB, "n2", "w2");
    }

    private ClusterFacts Facts(Permit? permit) =>
        Cluster with { Replications = _replications, RoundTrips = _roundTrips, Permit = permit ?? Permit.All };

    /// <param name="size">0 for a file without x-replicated.</param>
    private DeployPlan PlanOf(long size, WantedService service, Permit? permit = null) => Planner.Plan(
        Project(service) with { Replicated = size > 0 ? new() { ["data"] = size } : new Dictionary<string, long>() }, Facts(permit), new());
}
