using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.Planning;

public sealed class NodeConstraintTests
{
    [Fact]
    public void The_spellings_are_those_that_released_versions_have_stored()
    {
        Assert.Equal("node.id==n1", NodeConstraint.Pin("n1"));
        Assert.Equal("node.id ==n1", NodeConstraint.DeploymentHold("n1"));
        Assert.Equal("node.id == n1", NodeConstraint.DrainWait("n1"));
        Assert.Equal("node.id != n1", NodeConstraint.DrainAvoid("n1"));
        Assert.Equal("node.id!=n1", NodeConstraint.Exclude("n1"));
        Assert.Equal("node.labels.skep.drain.s1 == true", NodeConstraint.DrainWaitOnLabel("skep.drain.s1"));
    }

    [Theory]
    [InlineData("node.id==n1", "n1", "n1")]
    [InlineData("node.id ==n1", "n1", null)]
    [InlineData("node.id == n1", "n1", null)]
    [InlineData("Node.Hostname == h1", "h1", null)]
    [InlineData("node.id != n1", null, null)]
    [InlineData("node.labels.disk==ssd", null, null)]
    public void Each_spelling_names_its_node_but_only_one_is_a_pin(string constraint, string? named, string? pinned)
    {
        Assert.Equal(named, NodeConstraint.NodeIn([constraint]));
        Assert.Equal(pinned, NodeConstraint.PinnedBy(constraint));
    }

    [Fact]
    public void The_first_ID_counts_before_a_hostname() =>
        Assert.Equal("n1", NodeConstraint.NodeIn(["node.role==worker", "node.hostname==h1", "node.id==n1", "node.id==n2"]));
}
