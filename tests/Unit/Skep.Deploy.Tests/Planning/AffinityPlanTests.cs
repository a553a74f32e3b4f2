using Skep.Planning;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>Affinity rules and sites decide where new data goes, and in which order services are created.</summary>
public sealed class AffinityPlanTests : PlanFixture
{
    public AffinityPlanTests()
    {
        Nodes.Clear();
        Nodes.AddRange([Worker("n1", "a1", ("site", "a")), Worker("n2", "a2", ("site", "a")), Worker("n3", "b1", ("site", "b")), Worker("n4", "b2", ("site", "b"))]);
    }

    private static WantedService Database => Attached(Placed(Wanted("db", "data"), "node.hostname==b1"));

    [Theory]
    [InlineData("require", "db", "b1")]
    [InlineData("prefer", "db", "b1")]
    [InlineData("forbid", "db:site", "a1")]
    [InlineData("data", "true", "b2")]
    [InlineData("data", "false", "a1")]
    public void New_data_follows_the_rules_and_the_site_of_other_data(string key, string value, string node) => Assert.Equal(
        node, PlanWith(Database, Attached(Labelled(Wanted("app", "files"), key, value))).Services.Single(step => step.Name == "app").Node?.Hostname);

    [Fact]
    public void The_order_in_the_file_does_not_matter() => Assert.Equal(
        ["b", "b"], PlanWith(Attached(Wanted("app", "files")), Database).Services.Select(step => step.Node?.Hostname[..1]));

    [Fact]
    public void The_targets_of_affinity_are_created_first() => Assert.Equal(
        ["db", "cache", "app"], PlanWith(Labelled(Wanted("app"), "prefer", "cache"), Database, Wanted("cache")).Services.Select(step => step.Name));

    [Theory]
    [InlineData("require", "nothing", "there is no service nothing in the project or the cluster")]
    [InlineData("require", "db:zone", "no node has the label zone")]
    [InlineData("forbid", "db:zone", "no node has the label zone")]
    [InlineData("requires", "db", "unknown label skep.affinity.requires")]
    [InlineData("require", "db:site", "app must share its site with db, but their data is on a1 and b1")]
    public void A_rule_that_cannot_hold_is_refused(string key, string value, string refusal) => Assert.Contains(
        refusal, Refusal(PlanWith(Database, Labelled(Placed(Wanted("app", "files"), "node.hostname==a1"), key, value))), StringComparison.Ordinal);

    [Fact]
    public void Rules_of_two_services_must_not_contradict_each_other() => Assert.Contains(
        "skep.affinity.require=cache contradicts skep.affinity.forbid=app",
        Refusal(PlanWith(Labelled(Wanted("app"), "require", "cache"), Labelled(Wanted("cache"), "forbid", "app"))), StringComparison.Ordinal);

    [Fact]
    public void Data_with_a_rule_needs_a_node_with_the_label()
    {
        Nodes.Insert(0, Worker("n0", "a0"));
        var app = Labelled(Wanted("app", "files"), "forbid", "db:site");
        Assert.Equal("a1", PlanWith(Database, app).Services.Single(step => step.Name == "app").Node?.Hostname);
        Assert.Contains("a0, which has no label site", Refusal(PlanWith(Database, Placed(app, "node.hostname==a0"))), StringComparison.Ordinal);
    }

    [Fact]
    public void Stock_managers_would_ignore_a_rule() => Assert.Contains("x-affinity", Assert.Single(
        Planner.Plan(Project(Database, Labelled(Wanted("app"), "prefer", "db")), Cluster with { HasSkepManagers = false }, new()).Refusals).ToString(),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("require", "shop_db", 1)]
    [InlineData("prefer", "shop_db", 0)]
    [InlineData("require", "db", 0)]
    public void A_removal_names_the_services_that_require_its_own(string kind, string target, int dependents)
    {
        var cluster = new ClusterFacts
        {
            Services = [new() { Spec = new() { Name = "shop_db" } }],
            Others = [new() { Spec = new() { Name = "report", Labels = new() { [$"skep.affinity.{kind}"] = target } } }],
        };
        Assert.Equal(Enumerable.Repeat(("report", "shop_db"), dependents), new Skep.Stacks.Projects.RemovalPlan(cluster, [], []).Dependents);
    }

    private static WantedService Labelled(WantedService service, string key, string value) =>
        With(service, spec => spec.Labels![$"skep.affinity.{key}"] = value);

    private static WantedService Attached(WantedService service) => With(service, spec => spec.TaskTemplate.Networks = [new() { Target = "inside" }]);

    private DeployPlan PlanWith(params WantedService[] services) => Planner.Plan(Project(services), Cluster with { HasSkepManagers = true }, new());
}
