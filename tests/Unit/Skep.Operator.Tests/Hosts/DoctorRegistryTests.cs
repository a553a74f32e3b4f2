using Skep.Docker;
using Skep.Hosts.Doctor;
using Skep.View;
using Xunit;
using static Skep.UnitTests.Images.RegistryCluster;
using Types = Skep.Docker.Types;

namespace Skep.UnitTests.Hosts;

/// <summary>What skep doctor says of the built-in registry.</summary>
public sealed class DoctorRegistryTests
{
    private static readonly StoredImage Web = new("shop/web:1", "sha256:aa");
    private static readonly Types.Service Shop = Service(1, "shop_web", "127.0.0.1:9326/shop/web:1@sha256:aa");

    [Fact]
    public void An_image_with_one_copy_is_named_unless_there_is_one_node()
    {
        var copies = new RegistryCopies([new("a", "a", true, [Web])], [Web]);
        Assert.Empty(RegistryChecks.Find(Seen([Node("a")], 1, copies)));
        var finding = Assert.Single(RegistryChecks.Find(Seen([Node("a"), Node("b", state: NodeState.Down)], 2, copies)));
        Assert.Equal(("a", "it has the built-in registry's only copy of shop/web:1"), (finding.Where, finding.Problem));
        Assert.Empty(RegistryChecks.Find(Seen([Node("a"), Node("b")], 2, copies with { Copies = [.. copies.Copies, new("b", "b", true, [Web])] })));
        Assert.Empty(RegistryChecks.Find(Seen([Node("a"), Node("b")], 2, copies with { Error = "the replica on b does not answer" })));
    }

    [Fact]
    public void A_missing_image_is_named_with_the_node_that_may_have_it()
    {
        var copies = new RegistryCopies([new("a", "a", false, null), new("b", "b", true, [])], []);
        var finding = Assert.Single(RegistryChecks.Find(Seen([Node("a", "drain"), Node("b")], 1, copies)));
        Assert.Equal((Severity.Problem, "shop_web"), (finding.Severity, finding.Where));
        Assert.Contains("lacks the image 127.0.0.1:9326/shop/web:1.", finding.Problem);
        Assert.StartsWith("make a ready and active again", finding.Remedy);
    }

    [Fact]
    public void A_registry_that_is_down_is_a_problem()
    {
        var copies = new RegistryCopies([new("a", "a", false, null)], null) { Error = "none of its tasks is running" };
        Assert.Equal("run: skep image up", Assert.Single(RegistryChecks.Find(Seen([Node("a")], 1, copies))).Remedy);
    }

    [Fact]
    public void Stock_managers_need_spare_replicas()
    {
        var finding = Assert.Single(RegistryChecks.Find(Seen([Node("a")], 1, copies: null, isSkep: false)));
        Assert.Equal("docker service scale -d skep-images_store=3", finding.Remedy);
        Assert.Empty(RegistryChecks.Find(Seen([Node("a")], 3, copies: null, isSkep: false)));
    }

    [Theory]
    [InlineData(NodeState.Ready, 0)]
    [InlineData(NodeState.Down, 1)]
    public void A_spare_replica_is_no_pending_task_but_that_of_a_lost_node_is(NodeState second, int pending)
    {
        Types.Task[] tasks =
            [Replica("a"), second == NodeState.Ready ? Replica("b") : Replica("", TaskState.Pending), Replica("", TaskState.Pending)];
        var facts = ClusterFacts.From([Node("a"), Node("b", state: second)], [Service(3)], tasks, [], null);
        Assert.Equal(pending, facts.Tasks.Count(task => task.Status.State == TaskState.Pending));
    }

    private static Examination Seen(Types.Node[] nodes, ulong replicas, RegistryCopies? copies, bool isSkep = true) => new()
    {
        Now = default,
        Cluster = ClusterFacts.From(nodes, [Service(replicas), Shop], [], [], null) with { IsSkep = isSkep },
        Registry = copies,
    };
}
