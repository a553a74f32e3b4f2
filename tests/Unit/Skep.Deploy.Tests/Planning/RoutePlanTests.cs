using Skep.Docker;
using Skep.Planning;
using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Planning;

/// <summary>What a plan says about routes and the reverse proxy.</summary>
public sealed class RoutePlanTests : PlanFixture
{
    [Fact]
    public void Services_with_the_labels_of_a_proxy_join_the_edges_where_there_are_some()
    {
        var web = Labelled(
            "web", ("traefik.http.routers.web.rule", "Host(`a`)"), ("traefik.http.routers.web.middlewares", "shared"));
        RunOther("proxy", ("traefik.http.middlewares.shared.compress", "true"));
        Deploy(web, Wanted("db"));
        Assert.True(Plan(web, Wanted("db")) is { IsEmpty: true, Findings: [] });

        StartEdges();
        var plan = Plan(web, Wanted("db"));
        Assert.Equal([EdgeNames.Network], plan.Services[0].Spec.TaskTemplate.Networks!.Select(network => network.Target));
        Assert.Equal([true, false], plan.Services.Select(step => step.IsChange));
        Assert.Collection(plan.Findings,
            note => Assert.Contains("no label traefik.enable=true", note.Text, StringComparison.Ordinal),
            note => Assert.Contains("its port is not known", note.Text, StringComparison.Ordinal));
        Assert.Empty(plan.Refusals);
    }

    [Fact]
    public void The_first_route_starts_the_edges_unless_they_were_stopped_or_their_port_is_taken()
    {
        var project = Project(Labelled("web", (RouteLabels.Ports, "a.test:80"))) with { HasAddresses = true };
        Assert.True(Plan(project) is { StartsEdges: true, IsEmpty: false, Findings: [] });
        RunOther("proxy").Spec.EndpointSpec = new() { Ports = [new() { PublishedPort = 443 }] };
        Assert.Contains("proxy publishes port 443", Refusal(Plan(project)), StringComparison.Ordinal);
        Networks.Add(new() { Id = "edge", Name = EdgeNames.Network });
        Assert.True(Plan(project) is { StartsEdges: false, Findings: [{ Place: "x-ports", IsRefusal: false }] });
    }

    [Fact]
    public void A_new_invalid_label_is_refused()
    {
        StartEdges();
        Deploy(Labelled("web", (RouteLabels.Ports, "a.test:80")));
        Assert.Contains(
            "max-bdy", Refusal(Plan(
                Labelled(
                    "web", (RouteLabels.Ports, "a.test:80"), ("skep.edge.max-bdy", "10m")))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("prod.test:80/http", true)]
    [InlineData("PROD.test:9000/https", true)]
    [InlineData("prod.test/api:80/http", false)]
    [InlineData("copy.test:80/http", false)]
    public void The_host_and_path_of_another_project_are_refused_unless_they_are_deployed(string route, bool conflicts)
    {
        StartEdges();
        RunOther("prod_web", ("traefik.http.routers.p.rule", "Host(`prod.test`) && PathPrefix(`/`)"),
            ("traefik.http.services.p.loadbalancer.server.port", "80"));
        var web = Labelled("web", (RouteLabels.Ports, route));
        Assert.Equal(conflicts ? ["prod.test is already routed to prod_web of project prod"] : [],
            Plan(web).Refusals.Select(refusal => refusal.Text.Split(". ")[0]));
        Run(web.Spec);
        Assert.Equal(conflicts ? [false] : [], Plan(web).Findings.Select(finding => finding.IsRefusal));
    }

    [Fact]
    public void A_deployer_plans_with_the_masked_logins_of_other_projects()
    {
        const string Users = "ann:$apr1$H6uskkkW$nqEu2b4C8VmgHw.ewdtsY/";
        static string Login(string name) => $"traefik.http.middlewares.{name}.basicauth.users";
        StartEdges();
        var masked = RouteSecrets.Mask(Login("theirs"), Users);
        RunOther("prod_web", (Login("theirs"), masked), (Login("both"), masked));
        var web = Labelled("web",
            ("traefik.http.routers.web.rule", "Host(`a.test`)"), ("traefik.http.routers.web.middlewares", "theirs,both"),
            ("traefik.http.services.web.loadbalancer.server.port", "80"));

        Assert.Empty(Plan(web, Labelled("login", (Login("both"), Users))).Refusals);
    }

    [Fact]
    public void Two_projects_may_share_a_route_to_one_Traefik_service()
    {
        (string, string)[] labels =
            [("traefik.http.routers.p.rule", "Host(`prod.test`)"), ("traefik.http.services.p.loadbalancer.server.port", "80")];
        StartEdges();
        RunOther("prod_web", labels);
        Assert.Empty(Plan(Labelled("web", labels)).Refusals);
        Assert.Contains(Plan(Labelled("web", labels)).Findings,
            note => note.Text == "prod_web (project prod) and web will share the requests for prod.test");

        var guarded = Labelled("web", [.. labels, ("traefik.http.routers.p.middlewares", "office"),
            ("traefik.http.middlewares.office.ipallowlist.sourcerange", "10.0.0.0/8")]);
        Assert.Contains(Plan(guarded).Findings, note =>
            note.Text.StartsWith("web will get the requests for prod.test instead of prod_web", StringComparison.Ordinal));
        var table = new RouteTable([RoutedService.Of("a", labels.ToDictionary())!, RoutedService.Of("b", guarded.Spec.Labels)!]);
        Assert.Equal("b", table.Find(new("prod.test", "/", "GET"))!.Service);
    }

    [Theory]
    [InlineData("traefik.http.routers.r.rule", "PathPrefix(`/static`)", "can take requests from other projects")]
    [InlineData("traefik.http.routers.r.rule", "Host(`b.test`)", "do not apply to its Traefik and Caddy routes")]
    [InlineData("traefik.http.middlewares.shared.compress", "true", "enable a disabled route of another project's prod_admin")]
    [InlineData("skep.egde.login", "ann:x", "skep.egde.login has no effect")]
    [InlineData("Skep.Edge.Sticky", "true", "Skep.Edge.Sticky has no effect")]
    [InlineData(RouteLabels.Ports, "a.test/api/*:80", "is not a wildcard")]
    public void What_may_surprise_is_noted(string label, string value, string note)
    {
        StartEdges();
        RunOther("prod_web", (RouteLabels.Ports, "prod.test:80"));
        RunOther("prod_admin", ("traefik.http.routers.p.rule", "Host(`admin.test`)"), ("traefik.http.routers.p.middlewares", "shared"),
            ("traefik.http.services.p.loadbalancer.server.port", "80"));
        var plan = Plan(Labelled("web", (RouteLabels.Ports, "a.test:80"), ("skep.edge.sticky", "true"),
            ("traefik.http.services.s.loadbalancer.server.port", "80"), (label, value)));
        Assert.Contains(plan.Findings, finding => finding.Text.Contains(note, StringComparison.Ordinal));
        Assert.Empty(plan.Refusals);
    }

    [Fact]
    public void Renaming_the_login_service_does_not_hand_the_logins_to_another_project()
    {
        StartEdges();
        RunOther("prod_auth", (RouteLabels.Ports, "prod.test:80"));
        var web = Labelled("web", ("traefik.http.routers.w.rule", "Host(`a.test`)"), ("traefik.http.routers.w.middlewares", "sso"),
            ("traefik.http.middlewares.sso.forwardauth.address", "http://auth:80/"), ("traefik.http.services.w.loadbalancer.server.port", "80"));
        Assert.Contains(Plan(web).Findings, finding => !finding.IsRefusal && finding.Text.Contains("prod_auth", StringComparison.Ordinal));
        Deploy(web, Labelled("auth", (RouteLabels.Ports, "auth.test:80")));
        Assert.Contains("write prod_auth", Refusal(Plan(web, Labelled("authelia", (RouteLabels.Ports, "auth.test:80")))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_deployed_problem_does_not_hide_a_renamed_login_service()
    {
        var web = Labelled("web", ("traefik.http.routers.w.rule", "Host(`a.test`)"), ("traefik.http.routers.w.middlewares", "sso"),
            ("traefik.http.middlewares.sso.forwardauth.address", "http://auth:80/"), ("traefik.http.services.w.loadbalancer.server.port", "80"),
            ("traefik.http.routers.broken.priority", "1"));
        Deploy(web, Labelled("auth", (RouteLabels.Ports, "auth.test:80")));
        StartEdges();
        RunOther("prod_auth", (RouteLabels.Ports, "prod.test:80"));
        Assert.Contains("write prod_auth", Refusal(Plan(web, Labelled("authelia", (RouteLabels.Ports, "auth.test:80")))), StringComparison.Ordinal);
    }

    [Fact]
    public void A_route_that_was_added_by_hand_keeps_its_network()
    {
        StartEdges();
        Deploy(Wanted("web"));
        var web = Services[^1].Spec;
        (web.Labels![RouteLabels.Ports], web.TaskTemplate.Networks) = ("a.test:80", [new() { Target = "edge" }]);
        var step = Plan(Wanted("web")).Services[0];
        Assert.False(step.IsChange);
        Assert.Equal(["the label skep.ports", $"the network {EdgeNames.Network}"], step.Kept);
    }

    [Fact]
    public void A_renamed_service_gets_the_route_when_it_is_ready()
    {
        StartEdges();
        Deploy(Labelled("web", (RouteLabels.Ports, "a.test:80")));
        var plan = Plan(Labelled("site", (RouteLabels.Ports, "a.test:80")));
        Assert.True(plan is { Findings: [{ IsRefusal: false }], Services: [{ TakesOverRoutes: true, RemovesFirst: [] }] });
        Assert.Equal("site will get the requests for a.test instead of web", plan.Findings[0].Text);
    }

    [Fact]
    public void A_port_of_the_reverse_proxy_is_refused_with_the_route_to_use_instead()
    {
        RunOther(EdgeNames.Edge).Spec.EndpointSpec = new() { Ports = [new() { PublishedPort = 80, PublishMode = "host" }] };
        var web = With(
            Wanted("web"), spec => spec.EndpointSpec = new() { Ports = [new() { PublishedPort = 80, TargetPort = 3000 }] });
        Assert.EndsWith("x-ports: [\"HOSTNAME:3000/https\"]", Refusal(Plan(web)), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_new_isolated_project_restarts_the_edges()
    {
        var network = EdgeNames.NetworkOf("shop");
        var web = With(Labelled("web", (RouteLabels.Ports, "a.test:80")), spec => spec.TaskTemplate.Networks = [new() { Target = network }]);
        StartEdges();
        var edge = RunOther(EdgeNames.Edge);
        Assert.Equal(network, Plan(web).IsolatedNetwork);
        Assert.Equal([network], Plan(web).Services[0].Spec.TaskTemplate.Networks!.Select(use => use.Target));

        Networks.Add(new() { Id = "own", Name = network });
        edge.Spec.TaskTemplate.Networks = [new() { Target = "own" }];
        Assert.Null(Plan(web).IsolatedNetwork);
    }

    [Fact]
    public void A_name_that_another_service_has_on_the_shared_network_is_looked_up_in_the_project_first()
    {
        WantedService OnOwnNetwork(WantedService service) =>
            With(service, spec => spec.TaskTemplate.Networks = [new() { Target = "shop_default", Aliases = [service.Key] }]);
        var (web, api) = (OnOwnNetwork(Labelled("web", (RouteLabels.Ports, "a.test:80"))), OnOwnNetwork(Wanted("api")));
        StartEdges();
        Assert.Null(Plan(web, api).Services.Single(step => step.Name == web.Name).Spec.TaskTemplate.ContainerSpec!.DNSConfig);

        RunOther("other").Spec.TaskTemplate.Networks = [new() { Target = "edge", Aliases = ["api"] }];
        var plan = Plan(web, api);

        Assert.Equal(["shop_default"], plan.Services.Single(step => step.Name == web.Name).Spec.TaskTemplate.ContainerSpec!.DNSConfig?.Search);
        Assert.Contains("x-isolate-routes", Assert.Single(plan.Findings).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop_default", "only while that service has a task")]
    [InlineData("proxy", "resolves to that service and to")]
    public void On_any_shared_network_the_plan_names_both_projects(string networkOfApi, string effect)
    {
        RunOther("prod_api").Spec.TaskTemplate.Networks = [new() { Target = "proxy", Aliases = ["api"] }];
        var plan = Plan(On("web", "shop_default", "proxy"), On("api", networkOfApi));

        var search = plan.Services.Single(step =>
            step.Wanted.Key == "web").Spec.TaskTemplate.ContainerSpec!.DNSConfig?.Search;
        Assert.Equal(networkOfApi == "proxy" ? null : [networkOfApi], search);
        var note = Assert.Single(plan.Findings, finding => finding.Place == "services.web");
        Assert.All((string[])["(project prod)", "(project shop)", effect], text => Assert.Contains(text, note.Text));
        Assert.Empty(plan.Refusals);
    }

    [Fact]
    public void A_new_name_that_shadows_one_of_another_project_is_noted()
    {
        RunOther("prod_web").Spec.TaskTemplate.Networks = [new() { Target = "proxy" }, new() { Target = "prod_default" }];
        RunOther("prod_api").Spec.TaskTemplate.Networks = [new() { Target = "prod_default", Aliases = ["api"] }];
        Assert.Contains("(project prod) both have the name api", Assert.Single(Plan(On("api", "proxy")).Findings).Text);
    }

    [Theory]
    [InlineData("shop_default", "shop_default")]
    [InlineData("shop_back", "shop_back shop_skep-names")]
    public void Short_names_move_from_the_proxys_network_to_one_of_the_project(string networkOfApi, string networksWithName)
    {
        var project = Plan(On("web", "shop_default", EdgeNames.Network), On("api", networkOfApi, EdgeNames.Network)).Release;
        var moved = Skep.Planning.Specs.ShortNames.OffProxyNetwork(project);

        var api = moved.Services.Single(service => service.Key == "api").Spec.TaskTemplate.Networks!;
        Assert.Equal(networksWithName.Split(' '), api.Where(use => use.Aliases is ["api"]).Select(use => use.Target));
        Assert.Equal(networksWithName.Split(' ').Skip(1), moved.Networks.Select(network => network.Name));
        Assert.Equivalent(moved, Skep.Planning.Specs.ShortNames.OffProxyNetwork(moved), strict: true);
    }

    [Theory]
    [InlineData("admin", "api", EdgeNames.Network)]
    [InlineData("deployer:shop", "api web", "shop_skep-names")]
    public void An_undo_leaves_all_short_names_on_one_network(string role, string restored, string network)
    {
        WantedService[] services = [On("api", EdgeNames.Network), On("db", "shop_back"), On("web", EdgeNames.Network)];
        Array.ForEach(services, service => Run(service.Spec));
        var (before, failed) = (Cluster with { Permit = Docker.Access.Permit.Parse(role) }, Plan(services));
        Run(On("api", "shop_back").Spec);

        var undo = Planner.PlanUndo(failed, before, new HashSet<string> { "api" }, Cluster);
        Assert.Equal(restored.Split(' '), undo.Services.Select(step => step.Name).Order(StringComparer.Ordinal));
        Assert.All(undo.Services, step =>
            Assert.Equal(network, step.Spec.TaskTemplate.Networks!.Single(use => use.Aliases?.Count > 0).Target));
        Assert.Equal(role != "admin", undo.Networks.Any(created => created.Name == network));
    }

    [Fact]
    public void What_the_managers_add_for_a_deployer_is_no_change()
    {
        static WantedService Db(string hostname) =>
            With(Wanted("shop_db"), spec => spec.TaskTemplate.ContainerSpec!.Hostname = hostname);
        Run(Db("db.shop").Spec).Spec.Labels![AffinityRule.ScopeLabel] = "project";

        Assert.False(Plan(Db("db")).HasChanges);
        Assert.Contains(AffinityRule.ScopeLabel, Assert.Single(Plan(Db("other")).Services).Spec.Labels!.Keys);
    }

    [Fact]
    public void A_removal_names_the_routes_that_lose_their_middleware()
    {
        Run(Labelled("web", ("traefik.http.middlewares.zip.compress", "true")).Spec);
        RunOther("other", ("traefik.http.routers.o.rule", "Host(`o.test`)"), ("traefik.http.routers.o.middlewares", "zip"),
            ("traefik.http.services.o.loadbalancer.server.port", "80"));

        Assert.Equal("other", Assert.Single(Skep.Planning.Checks.RouteChecks.ClosedByRemoval(Cluster)).Service);
    }

    private static WantedService On(string name, params string[] networks) =>
        With(Wanted(name), spec => spec.TaskTemplate.Networks =
        [.. networks.Select(network => new Docker.Types.NetworkAttachmentConfig { Target = network, Aliases = [name] })]);

    private static WantedService Labelled(string name, params (string Name, string Value)[] labels) =>
        With(Wanted(name), spec => Array.ForEach(labels, label => spec.Labels![label.Name] = label.Value));

    private Docker.Types.Service RunOther(string name, params (string, string)[] labels) =>
        Run(Labelled(name, [.. labels, (DockerLabels.Stack, "prod")]).Spec);

    private void StartEdges()
    {
        Networks.Add(new() { Id = "edge", Name = EdgeNames.Network });
        RunOther(EdgeNames.Control);
    }
}
