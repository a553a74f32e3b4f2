using Skep.Compose;
using Skep.Docker;
using Skep.Docker.Types;
using Xunit;

namespace Skep.UnitTests.Compose;

/// <summary>What a deployment changes, and where data lives.</summary>
public sealed class DeployPlanTests
{
    private static readonly NodeTraits[] s_nodes = [new("n1", "w1"), new("n2", "w2", Labels: new Dictionary<string, string> { ["disk"] = "ssd" })];

    [Fact]
    public void Services_that_share_a_volume_are_on_one_node_and_others_on_the_next()
    {
        var plan = Plan([Wanted("a", "data"), Wanted("b", "data", "more"), Wanted("c", "more"), Wanted("d", "other"), Wanted("e")]);
        Assert.Equal(["w1", "w1", "w1", "w2", null], plan.Services.Select(step => step.Node));
        Assert.Equal(["node.id==n1"], plan.Services[2].Wanted.Spec.TaskTemplate.Placement!.Constraints!);
    }

    [Theory]
    [InlineData("node.labels.disk == ssd", "w2", "")]
    [InlineData("node.hostname == w2", "w2", "")]
    [InlineData("node.hostname != w1", "w2", "")]
    [InlineData("node.role == manager", "m1", "m1")]
    public void Data_begins_on_a_node_that_fits_all_its_services(string constraint, string node, string managers)
    {
        var plan = Plan([Wanted("a", "data"), Placed(Wanted("b", "data"), constraint)]);
        Assert.Equal((node, managers), (plan.Services[0].Node, string.Concat(plan.Managers.Select(manager => manager.Hostname))));
    }

    [Fact]
    public void Services_that_share_data_and_no_node_are_refused() => Assert.Equal("a and b share data, so they must be on one node, and none fits node.role==manager and node.role==worker",
        Assert.Throws<InvalidDataException>(() => Plan([Placed(Wanted("a", "data"), "node.role==manager"), Placed(Wanted("b", "data"), "node.role==worker")])).Message);

    [Fact]
    public void Managers_that_skep_drained_are_used_for_what_no_worker_can_run()
    {
        Assert.Equal(["m1", "m2"], Plan([Placed(Wanted("proxy"), "node.role!=worker")]).Managers.Select(manager => manager.Hostname));
        Assert.Empty(Plan([Wanted("web"), Placed(Wanted("api"), "node.hostname!=w1")]).Managers);
    }

    [Fact]
    public void Data_stays_where_it_is()
    {
        var plan = Plan([Wanted("a", "data"), Wanted("new", "data")], Present("a", "old", "node.id==n2"));
        Assert.Equal(["w2", "w2"], plan.Services.Select(step => step.Node));
    }

    [Fact]
    public void What_is_the_same_is_left_alone_and_what_is_gone_is_removed()
    {
        var plan = Plan([Wanted("a"), Wanted("b")], Present("a", "v"), Present("b", "older"), Present("gone", "v"));
        Assert.Equal([false, true], plan.Services.Select(step => step.IsChange));
        Assert.Equal("gone", Assert.Single(plan.Removed).Spec.Name);
        Assert.True(Plan([Wanted("a")], Present("a", "v")).IsEmpty);
    }

    [Fact]
    public void Services_with_the_labels_of_a_proxy_join_the_edges_where_there_are_some()
    {
        DeployPlan Plan(params string[] networks)
        {
            var wanted = Wanted("web");
            (wanted.Spec.Labels!["traefik.http.routers.web.rule"], wanted.Spec.Labels["traefik.http.routers.web.middlewares"]) = ("Host(`a`)", "shared");
            return DeployPlan.Of(new Deployment { Name = "shop", Networks = [], Configs = [], Secrets = [], Services = [wanted, Wanted("db")], Findings = [] }, new()
            {
                Services = [Present("web", "v")],
                Configs = new HashSet<string>(),
                Secrets = new HashSet<string>(),
                Networks = networks.ToDictionary(network => network),
                Nodes = s_nodes,
                Routed = [new("proxy", new() { ["traefik.http.middlewares.shared.compress"] = "true" })],
            });
        }

        var plan = Plan("skep-edge_services");
        Assert.Equal(["skep-edge_services"], plan.Services[0].Wanted.Spec.TaskTemplate.Networks!.Select(network => network.Target));
        Assert.True(plan.Services[0].IsChange);
        Assert.Empty(plan.Services[1].Wanted.Spec.TaskTemplate.Networks!);
        Assert.Contains("its port is not known", Assert.Single(plan.Findings).Text, StringComparison.Ordinal);
        Assert.False(Plan("other").Services[0].IsChange);
        Assert.Empty(Plan("other").Findings);
    }

    [Fact]
    public void The_first_address_starts_the_edges_unless_they_were_stopped_or_their_port_is_taken()
    {
        static DeployPlan Plan(string network, uint port) => DeployPlan.Of(new Deployment { Name = "shop", Networks = [], Configs = [], Secrets = [], Services = [], Findings = [], HasAddresses = true }, new()
        {
            Services = [],
            Configs = new HashSet<string>(),
            Secrets = new HashSet<string>(),
            Networks = new Dictionary<string, string> { ["id"] = network },
            Nodes = s_nodes,
            Others = [new() { Name = "proxy", EndpointSpec = new() { Ports = [new() { PublishedPort = port }] } }],
        });

        Assert.True(Plan("other", 8080) is { StartsEdges: true, IsEmpty: false });
        Assert.True(Plan("skep-edge_services", 443) is { StartsEdges: false, Findings: [{ Place: "x-ports" }] });
        Assert.Contains("proxy publishes", Assert.Throws<InvalidDataException>(() => Plan("other", 443)).Message, StringComparison.Ordinal);
    }

    private static DeployPlan Plan(WantedService[] services, params Service[] present) => DeployPlan.Of(
        new Deployment { Name = "shop", Networks = [], Configs = [], Secrets = [], Services = services, Findings = [] },
        new() { Services = present, Configs = new HashSet<string>(), Secrets = new HashSet<string>(), Networks = new Dictionary<string, string>(), Nodes = s_nodes, Spare = [new("n3", "m1", IsManager: true), new("n4", "m2", IsManager: true)] });

    private static WantedService Wanted(string name, params string[] data) => new(name, new() { Name = name, Labels = new() { [Labels.Version] = "v" }, Mode = new() { Replicated = new() } }, new Dictionary<string, Readiness>(), data);

    private static WantedService Placed(WantedService service, string constraint)
    {
        service.Spec.TaskTemplate.Placement = new() { Constraints = [constraint] };
        return service;
    }

    private static Service Present(string name, string version, params string[] constraints) =>
        new() { ID = name, Spec = new() { Name = name, Labels = new() { [Labels.Version] = version }, TaskTemplate = new() { Placement = new() { Constraints = [.. constraints] } } } };
}
