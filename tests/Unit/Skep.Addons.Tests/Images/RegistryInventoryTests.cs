using Skep.Client;
using Skep.Docker;
using Skep.Images;
using Skep.View;
using Xunit;
using static Skep.UnitTests.Images.RegistryCluster;

namespace Skep.UnitTests.Images;

/// <summary>Which nodes hold which images.</summary>
public sealed class RegistryInventoryTests
{
    private static readonly ImageRecord Web = new("web", "1", "sha256:aa", 1, default, IsDeployed: true);
    private static readonly ImageRecord Db = new("db", "latest", "sha256:bb", 1, default, IsDeployed: true);

    [Fact]
    public void A_copy_that_cannot_be_asked_is_unknown()
    {
        var copies = RegistryInventory.Of(
            [Node("a"), Node("b"), Node("c"), Node("d", "drain"), Node("e")],
            [
                Replica("a", address: "10.0.1.2"), Replica("b", address: "10.0.1.3"), Replica("c", address: "10.0.1.4"),
                Replica("d", TaskState.Shutdown, "10.0.1.3"), Replica("e", TaskState.Rejected), Replica("removed", TaskState.Shutdown),
            ],
            [new(["127.0.0.1", "10.0.1.2"], [Web, Db]), new(["10.0.1.3"], [Web, Db with { Digest = null }])]);
        Assert.Equal(
            [("a", true, 2), ("b", true, 1), ("c", true, null), ("d", false, null)],
            copies.Copies.Select(copy => (copy.Hostname, copy.IsRunning, copy.Images?.Count)));
        Assert.Equal("the replica on c does not answer", copies.Error);
        Assert.Equal(["db:latest"], OnlyOn(copies, "a").Select(image => image.Title));
        Assert.Empty(OnlyOn(copies, "b"));
        Assert.Equal(2, OnlyOn(copies, "a", "b").Count);
    }

    [Fact]
    public void The_answer_of_an_old_registry_belongs_to_a_node_only_if_it_has_one_replica()
    {
        Assert.Single(OnlyOn(RegistryInventory.OfOneAnswer([Node("a"), Node("b")], [Replica("a")], [Web]), "a"));
        var two = RegistryInventory.OfOneAnswer([Node("a"), Node("b")], [Replica("a"), Replica("b")], [Web]);
        Assert.All(two.Copies, copy => Assert.Null(copy.Images));
        Assert.Contains("skep image up", two.Error);
        Assert.Single(two.Served!);
    }

    [Theory]
    [InlineData("127.0.0.1:9326/web:1", false)]
    [InlineData("127.0.0.1:9326/web:old@sha256:aa", false)]
    [InlineData("127.0.0.1:9326/db", false)]
    [InlineData("nginx:1", false)]
    [InlineData("127.0.0.1:9326/web:1@sha256:cc", true)]
    [InlineData("127.0.0.1:9326/web:2", true)]
    public void An_image_is_found_by_digest_or_else_by_tag(string image, bool isMissing)
    {
        var copies = RegistryInventory.OfOneAnswer([Node("a")], [Replica("a")], [Web, Db]);
        Assert.Equal(isMissing, copies.Lacks(image));
        Assert.False((copies with { Served = null }).Lacks(image));
    }

    [Fact]
    public void A_repair_returns_to_the_nodes_with_a_copy() => Assert.Equal(
        ["b"],
        StoreTasks.NodesToRecover(
            [Node("m"), Node("a", "drain"), Node("b"), Node("c"), Node("d")],
            [Replica("m", TaskState.Shutdown), Replica("a", TaskState.Shutdown), Replica("b", TaskState.Shutdown),
                Replica("c", TaskState.Starting), Replica("d", TaskState.Rejected)],
            manager: "m"));

    [Theory]
    [InlineData("drain", NodeState.Ready, "docker node update --availability active a")]
    [InlineData("active", NodeState.Down, "a, which is down")]
    public void A_repair_does_not_start_empty_while_the_only_copy_is_away(string availability, NodeState state, string message)
    {
        Docker.Types.Task[] tasks = [Replica("a", TaskState.Shutdown), Replica("m", TaskState.Starting)];
        var refusal = Assert.Throws<CommandException>(() => StoreTasks.NodesToRecover([Node("m"), Node("a", availability, state)], tasks, "m"));
        Assert.Contains(message, refusal.Message);
        Assert.Empty(StoreTasks.NodesToRecover([Node("m")], tasks, "m"));
    }

    [Fact]
    public void Leaving_the_setup_changes_nothing_that_restarts_the_only_replica()
    {
        var spec = new StoreSpec("skep:1", new());
        var (first, later) = (spec.ToSpec(1, ["node.id==m"], mayStartEmpty: true), spec.ToSpec(3));
        Assert.Equivalent(first.TaskTemplate.ContainerSpec, later.TaskTemplate.ContainerSpec, strict: true);
        Assert.Equal(["SKEP_REGISTRY_START={{index .Service.Labels \"skep.registry.start\"}}"], later.TaskTemplate.ContainerSpec!.Env);
        Assert.Equal(("empty", StoreServer.FromCopy), (first.Labels!["skep.registry.start"], later.Labels!["skep.registry.start"]));
    }

    /// <summary>The images that these nodes are known to hold, and no other node is.</summary>
    private static List<StoredImage> OnlyOn(RegistryCopies copies, params string[] nodes)
    {
        var images = copies.Copies.ToLookup(copy => nodes.Contains(copy.NodeId), copy => copy.Images ?? []);
        return [.. images[true].SelectMany(held => held).Except(images[false].SelectMany(held => held))];
    }
}
