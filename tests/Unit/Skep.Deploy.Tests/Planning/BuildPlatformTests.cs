using Skep.Docker.Types;
using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>The architecture for which an image is built.</summary>
public sealed class BuildPlatformTests : PlanFixture
{
    private readonly ServiceSpec _web = Wanted("web").Spec;

    public BuildPlatformTests()
    {
        Nodes.Add(Worker("n5", "w3"));
        foreach (var node in Nodes)
            node.Description.Platform = new() { Architecture = node.ID is "n1" or "n5" ? "aarch64" : "x86_64" };
    }

    [Fact]
    public void Most_usable_nodes_decide() => Assert.Equal(["arm64", "amd64"], BuildPlatform.Candidates([_web], [], Nodes));

    [Fact]
    public void Every_service_of_the_image_must_fit() =>
        Assert.Equal(["amd64"], BuildPlatform.Candidates([_web, Placed(Wanted("db"), "node.labels.disk==ssd").Spec], [], Nodes));

    [Fact]
    public void A_service_keeps_its_architecture_while_a_node_can_run_it()
    {
        var running = With(Wanted("web"), spec => spec.TaskTemplate.Placement = new() { Platforms = [new() { Architecture = "amd64" }] });
        Assert.Equal("amd64", BuildPlatform.Candidates([_web], [running.Spec], Nodes)[0]);
        Nodes[1].Spec.Availability = "drain";
        Assert.Equal("arm64", BuildPlatform.Candidates([_web], [running.Spec], Nodes)[0]);
    }

    [Fact]
    public void A_service_stays_with_its_data() =>
        Assert.Equal("amd64", BuildPlatform.Candidates([_web], [Placed(Wanted("web"), "node.id==n2").Spec], Nodes)[0]);
}
