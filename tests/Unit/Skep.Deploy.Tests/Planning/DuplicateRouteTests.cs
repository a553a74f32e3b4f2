using Skep.Docker;
using Skep.Planning;
using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>What a plan says when a route changes its service, or several services have it.</summary>
public sealed class DuplicateRouteTests : PlanFixture
{
    private const string Rule = "Host(`a.test`)";

    private static readonly WantedService s_web = WithPorts("web");

    public DuplicateRouteTests()
    {
        Networks.Add(new() { Id = "edge", Name = EdgeNames.Network });
        RunOther(Wanted(EdgeNames.Control));
    }

    public static TheoryData<string> Copies => ["x-ports", "other port", "capitals", "traefik"];

    [Theory]
    [MemberData(nameof(Copies))]
    public void A_copy_that_would_take_the_requests_by_its_name_is_refused(string kind)
    {
        Deploy(s_web);
        var canary = kind switch
        {
            "x-ports" => WithPorts("canary"),
            "other port" => WithPorts("canary", "b.test:80/https a.test:9000/https"),
            "capitals" => WithPorts("canary", "A.test:80/https"),
            _ => WithRouter("canary", Rule),
        };

        var refusal = Assert.Single(Plan(s_web, canary).Refusals);

        Assert.Equal("services.canary", refusal.Place);
        Assert.Equal("canary would take all requests for a.test from web, only because its name sorts first. "
            + "Choose another hostname or path, or remove that route from web", refusal.Text);
    }

    [Theory]
    [InlineData("Host(`a.test`) && PathPrefix(`/api`)", "PathPrefix(`/api`) && Host(`a.test`)")]
    [InlineData("PathPrefix(`/api`)", "PathPrefix(`/api`)")]
    public void So_is_a_copy_of_any_Traefik_rule(string rule, string copy)
    {
        Deploy(WithRouter("web", rule));
        Assert.Contains("PathPrefix(/api) from web", Refusal(Plan(WithRouter("web", rule), WithRouter("canary", copy))));
    }

    [Fact]
    public void So_is_a_copy_of_a_Caddy_site()
    {
        static WantedService Site(string name) =>
            Labelled(name, ("caddy", "a.test"), ("caddy.reverse_proxy", "{{upstreams 80}}"));
        Deploy(Site("web"));
        Assert.Contains("for a.test from web", Refusal(Plan(Site("web"), Site("canary"))));
    }

    [Fact]
    public void So_is_a_copy_that_is_deployed_alone()
    {
        Deploy(s_web);
        Assert.Contains("from web", Refusal(Plan(Project(WithPorts("canary")) with { Inactive = ["web"] })));
    }

    [Fact]
    public void So_is_a_copy_that_loses_its_lower_priority()
    {
        Deploy(s_web, WithRouter("canary", Rule, priority: "1"));
        Assert.Contains("from web", Refusal(Plan(s_web, WithRouter("canary", Rule))));
    }

    /// <summary>A deployer sees no replicas of other projects' services.</summary>
    [Theory]
    [InlineData(1u)]
    [InlineData(0u)]
    public void So_is_a_copy_of_another_projects_router_for_a_Traefik_service_of_the_same_name(uint replicas)
    {
        RunOther(Scaled(WithRouter("web", Rule, service: "app"), replicas));
        Assert.Contains("from web (project prod)", Refusal(Plan(WithRouter("canary", Rule, service: "app"))));
    }

    [Fact]
    public void Another_projects_route_is_refused_once()
    {
        RunOther(s_web);
        Assert.Contains("already routed to web", Assert.Single(Plan(WithPorts("canary")).Findings).Text);
    }

    [Fact]
    public void A_copy_that_gets_no_requests_is_noted()
    {
        Deploy(s_web);
        Assert.Equal("web will get the requests for a.test. worker has the same route, and gets none",
            Note(Plan(s_web, WithPorts("worker"))));
    }

    [Fact]
    public void The_first_deployment_names_the_service_that_gets_the_requests() =>
        Assert.Equal("canary will get the requests for a.test. web has the same route, and gets none",
            Note(Plan(s_web, WithPorts("canary"))));

    [Theory]
    [InlineData("canary", "100", "canary will get the requests for a.test instead of web. web has the same route, and gets none")]
    [InlineData("worker", "100", "worker will get the requests for a.test instead of web. web has the same route, and gets none")]
    [InlineData("canary", "1", "web will get the requests for a.test. canary has the same route, and gets none")]
    public void A_priority_decides(string name, string priority, string note)
    {
        Deploy(s_web);
        Assert.Equal(note, Note(Plan(s_web, WithRouter(name, Rule, priority))));
    }

    [Fact]
    public void A_route_may_move_to_another_service()
    {
        Deploy(s_web);
        const string Moves = "canary will get the requests for a.test instead of web";
        Assert.Equal(Moves, Note(Plan(WithPorts("canary"))));
        Assert.Equal(Moves, Note(Plan(Wanted("web"), WithPorts("canary"))));
        Assert.StartsWith(Moves, Note(Plan(Scaled(s_web, 0), WithPorts("canary"))));
    }

    [Fact]
    public void A_standby_without_replicas_takes_nothing_until_it_is_scaled_up()
    {
        Deploy(s_web);
        var standby = Plan(s_web, Scaled(WithPorts("maintenance"), 0));
        Assert.StartsWith("web will get", Note(standby));
        Apply(standby);
        Assert.StartsWith("maintenance will get", Note(Plan(s_web, WithPorts("maintenance"))));
    }

    [Fact]
    public void A_deployed_duplicate_is_deployed_and_restored_as_before()
    {
        Deploy(s_web, WithPorts("canary"));
        Assert.Empty(Plan(WithVariable(s_web, "2"), WithVariable(WithPorts("canary"), "2")).Findings);
        Deploy(s_web);
        Assert.StartsWith("canary will get the requests for a.test instead of web", Note(PlanRollback(1)));
    }

    [Fact]
    public void Services_with_the_same_Traefik_labels_share_the_requests()
    {
        var web = WithRouter("web", Rule);
        Deploy(web);
        var canary = With(Wanted("canary"), spec => spec.Labels = new(web.Spec.Labels!));
        Assert.Equal("canary and web will share the requests for a.test", Note(Plan(web, canary)));
    }

    [Theory]
    [InlineData("a.test/api:80/https")]
    [InlineData("a.test:80/http")]
    [InlineData("b.test:80/https")]
    public void Another_path_protocol_or_hostname_is_no_duplicate(string ports)
    {
        Deploy(s_web);
        Assert.Empty(Plan(s_web, WithPorts("canary", ports)).Findings);
    }

    private static string Note(DeployPlan plan)
    {
        Assert.Empty(plan.Refusals);
        return Assert.Single(plan.Findings).Text;
    }

    private static WantedService WithPorts(string name, string ports = "a.test:80/https") =>
        Labelled(name, (RouteLabels.Ports, ports));

    private static WantedService WithRouter(
        string name, string rule, string? priority = null, string? service = null) => Labelled(name,
    [
        ("traefik.enable", "true"),
        ($"traefik.http.routers.{name}.rule", rule),
        ($"traefik.http.routers.{name}.entrypoints", "websecure"),
        ($"traefik.http.services.{service ?? name}.loadbalancer.server.port", "80"),
        .. priority is null ? [] : new[] { ($"traefik.http.routers.{name}.priority", priority) },
    ]);

    private static WantedService Labelled(string name, params (string Name, string Value)[] labels) =>
        With(Wanted(name), spec => Array.ForEach(labels, label => spec.Labels![label.Name] = label.Value));

    private static WantedService Scaled(WantedService service, uint replicas) =>
        With(service, spec => spec.Mode.Replicated!.Replicas = replicas);

    private void RunOther(WantedService service) => Run(With(service, spec => spec.Labels![DockerLabels.Stack] = "prod").Spec);
}
