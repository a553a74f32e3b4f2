using Skep.UnitTests.Leader.Namespaces;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.Leader.Affinity;

/// <summary>Without any rule, a service prefers the site of the pinned data on its networks.</summary>
public sealed class DataSiteTests : AffinityFixture
{
    private const string Everywhere = "a1 a2 b1 b2";
    private const string Stack = "com.docker.stack.namespace=shop";

    [Theory]
    [InlineData("constraint", "b1 b1 b2 b2")]
    [InlineData("record", "b1 b1 b2 b2")]
    [InlineData("not pinned", Everywhere)]
    [InlineData("no data", Everywhere)]
    [InlineData("other network", Everywhere)]
    public void Only_pinned_data_on_a_shared_network_attracts(string database, string nodes)
    {
        if (database == "record")
            Record("db", "b1");
        Start("db", 1, "", database switch
        {
            "constraint" => [HasData, Attached, On("b1")],
            "no data" => [Attached, On("b1")],
            "other network" => [HasData, On("b1")],
            _ => [HasData, Attached],
        });
        Assert.Equal(nodes, Cluster.NodesOf(Start("web", 4, "", Attached)));
    }

    [Theory]
    [InlineData("constraint", "a1 a1 a1 a1")]
    [InlineData("spread", Everywhere)]
    [InlineData("data=false", Everywhere)]
    [InlineData("avoid=db:site", "a1 a1 a2 a2")]
    public void Explicit_placement_overrides_the_site_of_the_data(string wish, string nodes)
    {
        StartDatabase();
        var spread = new Wire.PlacementPreference { Spread = new() { SpreadDescriptor = "node.labels.site" } };
        var web = wish switch
        {
            "constraint" => Start("web", 4, "", Attached, On("a1")),
            "spread" => Start("web", 4, "", Attached, spec => spec.Task.Placement = new() { Preferences = { spread } }),
            _ => Start("web", 4, wish, Attached),
        };
        Assert.Equal(nodes, Cluster.NodesOf(web));
        Assert.Empty(Rebalance());
    }

    [Fact]
    public void Tasks_that_do_not_fit_run_in_another_site()
    {
        StartDatabase();
        var web = Start("web", 3, "", Attached, spec => spec.Task.Placement = new() { MaxReplicas = 1 });
        Assert.EndsWith(" b1 b2", Cluster.NodesOf(web), StringComparison.Ordinal);
        Assert.Contains(Why(web), trouble => trouble.Text == "web prefers site b, where db has data: met by 2 of 3 tasks.");
    }

    [Fact]
    public void Rebalancing_brings_tasks_to_their_data_and_leaves_them_there()
    {
        var web = Start("web", 4, "", Attached);
        StartDatabase();
        Assert.Empty(Rebalance(isAsked: false));
        Assert.All(Rebalance(), move => Assert.EndsWith("is in the site of its data", move.Why, StringComparison.Ordinal));
        Assert.Equal("b1 b1 b2 b2", Cluster.NodesOf(web));
        Assert.Empty(Rebalance());
    }

    [Fact]
    public void A_new_leader_has_the_same_preference()
    {
        StartDatabase();
        Cluster.ChangeLeader();
        Assert.Equal("b1 b1 b2 b2", Cluster.NodesOf(Start("web", 4, "", Attached)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("data=false;prefer=db:site")]
    public void A_stack_may_create_its_database_last(string labels)
    {
        var web = Start("shop_web", 4, $"{Stack};{labels}", Attached);
        Cluster.Advance(TimeSpan.FromSeconds(2));
        Start("shop_cache", 1, Stack);
        Cluster.Advance(TimeSpan.FromSeconds(2));
        Start("shop_db", 1, Stack, HasData, Attached, On("b1"));
        Assert.Equal("b1 b1 b2 b2", Cluster.NodesOf(web));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData(Stack, 3)]
    [InlineData($"{Stack};skep.deploy.version=1", 0)]
    public void Only_docker_stack_deploy_is_waited_for(string labels, int seconds)
    {
        var web = Start("web", 4, labels, Attached);
        Assert.Equal(seconds == 0 ? Everywhere : "", Cluster.NodesOf(web));
        Cluster.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Equal(Everywhere, Cluster.NodesOf(web));
        Assert.DoesNotContain(Cluster.TasksOf(web), task => task.Status.Err.Length > 0);
    }

    [Fact]
    public void One_site_changes_nothing()
    {
        foreach (var id in (string[])["a1", "a2"])
            Cluster.UpdateNode(id, node => node.Spec.Annotations.Labels["site"] = "b");
        var web = Start("web", 4, Stack, Attached);
        Assert.Equal(Everywhere, Cluster.NodesOf(web));
        StartDatabase();
        Assert.DoesNotContain(Why(web), problem => problem.Cause == Cause.Affinity);
        Assert.DoesNotContain(Why(web), trouble => trouble.Text.Contains("site", StringComparison.Ordinal));

        // A second site is all that the preference lacked.
        Cluster.UpdateNode("a1", node => node.Spec.Annotations.Labels["site"] = "a");
        Assert.Contains(Why(web), problem => problem.Cause == Cause.Affinity);
    }

    private void StartDatabase() => Start("db", 1, "", HasData, Attached, On("b1"));
}
