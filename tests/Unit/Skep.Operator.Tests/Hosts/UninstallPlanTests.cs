using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Uninstalling;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class UninstallPlanTests
{
    private static readonly ClusterSpec s_spec = new() { Name = "swarm", ClusterId = "abc" };

    private static readonly InstalledHost s_manager = new(
        SshTarget.Parse("m1"), new() { EngineVersion = "26.1.5", SkepVersion = "0.3.0" }, ["abc"], ["shop_db"], ["shop_data"], []);

    [Theory]
    [InlineData(false, "keep")]
    [InlineData(true, "DELETE")]
    public void The_plan_says_what_happens_to_the_data(bool deletesData, string verb)
    {
        var lines = UninstallPlan.Of(s_spec, [s_manager], [], deletesData).Lines().Select(line => line.Text).ToList();
        Assert.Equal(("stop shop_db", $"{verb} the volumes shop_data"), (lines[0], lines[^1]));
        Assert.StartsWith($"{verb} the cluster's state", lines[^2], StringComparison.Ordinal);
    }

    [Fact]
    public void A_host_of_another_cluster_stops_everything()
    {
        Assert.Throws<CommandException>(() => UninstallPlan.Of(s_spec, [s_manager, s_manager with { Clusters = ["other"] }], [], false));
        Assert.Throws<CommandException>(() => UninstallPlan.Of(s_spec with { ClusterId = null }, [s_manager], [], false));
    }

    [Fact]
    public void So_does_an_engine_that_cannot_list_its_volumes() => Assert.Throws<CommandException>(() =>
        UninstallPlan.Of(s_spec, [s_manager with { Facts = new() { EngineVersion = "stopped" } }], [], false));
}
