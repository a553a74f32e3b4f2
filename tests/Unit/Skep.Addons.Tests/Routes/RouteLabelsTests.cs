using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Routes;

/// <summary>Which routes the labels of services mean.</summary>
public sealed class RouteLabelsTests
{
    private const string Hash = "$2y$05$NrR4hl3V7uCFT8nOdc5ZC.1AHuTjx4ysafhpBe2s0xX12eCG81VUO";

    [Fact]
    public void A_port_gets_a_name_with_https()
    {
        var route = Assert.Single(Read("skep.ports", "app.example.com:8000/https"));
        Assert.Equal(("web", 8000, true, "app.example.com"), (route.Service, route.Port, route.IsHttps, Assert.Single(route.Rule.Hosts)));
        Assert.Equal([false, true, true], Read("skep.ports", "a.example:80/http, b.example:80 c.example/api:81/https").OrderBy(route => route.Rule.Text, StringComparer.Ordinal).Select(route => route.IsHttps));
    }

    [Fact]
    public void Nested_chains_and_imports_are_bounded()
    {
        var labels = new Dictionary<string, string>
        {
            ["traefik.http.routers.r.rule"] = "Host(`a.test`)",
            ["traefik.http.routers.r.service"] = "noop@internal",
            ["traefik.http.routers.r.middlewares"] = "m0",
            ["traefik.http.middlewares.m5.compress"] = "true",
            ["caddy"] = "b.test",
            ["caddy.import"] = "m0",
            ["caddy_5"] = "(m5)",
        };
        for (var level = 0; level < 5; level++)
        {
            var next = $"m{level + 1}";
            labels[$"traefik.http.middlewares.m{level}.chain.middlewares"] = string.Join(',', Enumerable.Repeat(next, 10));
            labels[$"caddy_{level}"] = $"(m{level})";
            for (var copy = 0; copy < 10; copy++)
                labels[$"caddy_{level}.import_{copy}"] = next;
        }

        Assert.Collection(new RouteTable([new("web", labels)]).Faults,
            fault => Assert.Contains("more than 100 middlewares", fault.Text),
            fault => Assert.Contains("more than 1000 directives", fault.Text));
    }

    [Fact]
    public void Settings_hold_for_all_addresses_of_a_service()
    {
        var routes = Read("skep.ports", "a.example/api:80 b.example:80/http", "skep.edge.strip-path", "true", "skep.edge.timeout", "1m", "skep.edge.sticky", "true", "skep.edge.max-body", "10m", "skep.edge.response-header.X-Frame-Options", "DENY", "skep.edge.login", $"ann:{Hash}");
        Assert.All(routes, route => Assert.Equal((TimeSpan.FromMinutes(1), true), (route.TimeLimit, route.Session is not null)));
        Assert.Equal(["Login", "BodyLimit", "ResponseHeader", "PathChange"], routes[0].Steps.Select(step => step.GetType().Name));
        Assert.Equal(("/x", "/api"), ((PathChange)routes[0].Steps[3]).Change("/api/x"));
        Assert.Equal(["Login", "BodyLimit", "ResponseHeader"], routes[1].Steps.Select(step => step.GetType().Name));
    }

    [Fact]
    public void Other_names_lead_to_the_first_address_with_their_path()
    {
        var routes = Read("skep.ports", "example.com:80", "skep.edge.redirect", "www.example.com old.example");
        Assert.Equal([["example.com"], ["www.example.com"], ["old.example"]], routes.Select(route => route.Rule.Hosts));
        Assert.Equal([false, true, true], routes.Select(route => route.IsHttp));
        Assert.All(routes, route => Assert.True(route.IsHttps));
        Assert.Equal("https://example.com/a%20b?c=d", Assert.IsType<Redirect>(Assert.Single(routes[1].Steps)).Target(new("http", "www.example.com:80", "/a%20b", "?c=d")));
    }

    [Fact]
    public void Traefiks_labels_mean_what_they_mean_there()
    {
        var route = Assert.Single(Read(
            "traefik.enable", "true", "traefik.http.routers.App.rule", "Host(`app.example.com`) && PathPrefix(`/api`)", "traefik.http.routers.App.entrypoints", "websecure",
            "traefik.http.routers.App.middlewares", "strip@docker", "traefik.http.middlewares.Strip.stripPrefix.prefixes", "/api", "traefik.http.services.app.loadBalancer.server.port", "3000"));
        Assert.Equal((3000, true, false), (route.Port, route.IsHttps, route.IsHttp));
        Assert.Equal(("/x", "/api"), Assert.IsType<PathChange>(Assert.Single(route.Steps)).Change("/api/x"));
        Assert.Empty(Read("traefik.enable", "false", "traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.services.a.loadbalancer.server.port", "80"));
    }

    [Theory]
    [InlineData("web", "", true, false)]
    [InlineData("websecure", "", false, true)]
    [InlineData("http, https", "", true, true)]
    [InlineData("web,websecure", "true", false, true)]
    [InlineData("", "", true, true)]
    [InlineData("web_websecure", "", false, true)]
    public void Entry_points_are_ports(string points, string tls, bool isHttp, bool isHttps)
    {
        string[] labels = ["traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.services.a.loadbalancer.server.port", "80", "traefik.http.routers.a.entrypoints", points];
        var route = Assert.Single(Read(tls.Length > 0 ? [.. labels, "traefik.http.routers.a.tls", tls] : labels));
        Assert.Equal((isHttp, isHttps), (route.IsHttp, route.IsHttps));
    }

    [Fact]
    public void A_router_for_http_does_not_open_the_one_for_https()
    {
        var table = new RouteTable([new("web", Labels(
            "traefik.http.services.a.loadbalancer.server.port", "80",
            "traefik.http.routers.a.rule", "Host(`a.example`)", "traefik.http.routers.a.entrypoints", "http", "traefik.http.routers.a.middlewares", "secure",
            "traefik.http.routers.b.rule", "Host(`a.example`)", "traefik.http.routers.b.tls", "true", "traefik.http.routers.b.middlewares", "login",
            "traefik.http.middlewares.secure.redirectscheme.scheme", "https", "traefik.http.middlewares.login.basicauth.users", $"ann:{Hash}"))]);
        Assert.Empty(table.Faults);
        Assert.IsType<Redirect>(Assert.Single(table.Find(new RequestHead("a.example", "/", "GET"))!.Steps));
        Assert.IsType<Login>(Assert.Single(table.Find(new RequestHead("a.example", "/", "GET") { IsHttps = true })!.Steps));
    }

    [Fact]
    public void What_one_service_defines_others_may_name()
    {
        var table = new RouteTable([
            new("web", Labels("traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.routers.a.middlewares", "all@swarm", "traefik.http.services.a.loadbalancer.server.port", "80")),
            new("proxy", Labels("traefik.http.middlewares.all.chain.middlewares", "login,pack", "traefik.http.middlewares.login.basicauth.users", $"ann:{Hash}", "traefik.http.middlewares.pack.compress", "true"))]);
        Assert.Empty(table.Faults);
        Assert.Equal(["Login", "Compression"], Assert.Single(table.Routes).Steps.Select(step => step.GetType().Name));
    }

    [Theory]
    [InlineData("redirectregex.regex=^https?://www\\.(.*)|redirectregex.replacement=https://${1}", "http://www.a.example/x", "https://a.example/x")]
    [InlineData("redirectregex.regex=^https?://www\\.(.*)|redirectregex.replacement=https://${1}", "http://a.example/x", null)]
    [InlineData("redirectscheme.scheme=https|redirectscheme.permanent=true", "http://a.example:8080/x?y", "https://a.example/x?y")]
    [InlineData("redirectscheme.scheme=https|redirectscheme.port=8443", "http://a.example/x", "https://a.example:8443/x")]
    [InlineData("redirectscheme.scheme=https", "https://a.example/x", null)]
    public void A_middleware_leads_elsewhere(string settings, string from, string? to)
    {
        var uri = new Uri(from);
        Assert.Equal(to, Assert.IsType<Redirect>(Step(settings)).Target(new(uri.Scheme, uri.Authority, uri.AbsolutePath, uri.Query)));
    }

    [Theory]
    [InlineData("stripprefixregex.regex=/v[0-9]+", "/v2/x", "/x")]
    [InlineData("stripprefix.prefixes=/a,/b", "/b", "/")]
    [InlineData("addprefix.prefix=/api", "/x", "/api/x")]
    [InlineData("replacepath.path=/one", "/x/y", "/one")]
    [InlineData("replacepathregex.regex=^/api/(.*)|replacepathregex.replacement=/$1", "/api/x", "/x")]
    public void A_middleware_changes_the_path(string settings, string from, string to) => Assert.Equal(to, Assert.IsType<PathChange>(Step(settings)).Change(from).Path);

    [Fact]
    public void Caddys_labels_mean_what_they_mean_there()
    {
        var table = new RouteTable([
            new("web", Labels("caddy", "a.example, www.a.example", "caddy.reverse_proxy", "{{upstreams 8080}}", "caddy.encode", "gzip", "caddy.tls", "internal")),
            new("api", Labels("caddy_0", "a.example, www.a.example", "caddy_0.handle_path", "/api/*", "caddy_0.handle_path.0_reverse_proxy", "{{upstreams http 81}}", "caddy_1", "http://b.example", "caddy_1.redir", "https://a.example{uri} permanent"))]);
        Assert.Empty(table.Faults);
        var api = table.Find(new RequestHead("www.a.example", "/API/x", "GET") { IsHttps = true })!;
        Assert.Equal(("api", 81), (api.Service, api.Port));
        Assert.Equal("/x", api.Steps.OfType<PathChange>().Single().Change("/api/x").Path);
        Assert.Equal("web", table.Find(new RequestHead("a.example", "/api", "GET") { IsHttps = true })!.Service);
        Assert.Equal("https://a.example/x?y", Assert.IsType<Redirect>(Assert.Single(table.Find(new RequestHead("b.example", "/x", "GET"))!.Steps)).Target(new("http", "b.example", "/x", "?y")));
        Assert.Equal(["a.example", "www.a.example"], table.SecureHosts.Order());
    }

    [Theory]
    [InlineData("invalid route '8000'", "skep.ports", "8000")]
    [InlineData("invalid route 'a.example:70000/https'", "skep.ports", "a.example:70000/https")]
    [InlineData("skep.edge.logn: unknown setting", "skep.ports", "a.example:80", "skep.edge.logn", "x")]
    [InlineData("skep.edge.login: the password of 'ann' is not hashed: 'htpasswd -nB NAME' prints what to write. In a Compose file each $ of it is doubled ($$)", "skep.ports", "a.example:80", "skep.edge.login", "ann:/")]
    [InlineData("its skep.edge.* labels need a route", "skep.edge.sticky", "true")]
    [InlineData("Traefik router a is disabled: its middleware login: users: the password of 'ann' is not hashed", "traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.routers.a.middlewares", "login", "traefik.http.middlewares.login.basicauth.users", "ann:secret", "traefik.http.services.a.loadbalancer.server.port", "80")]
    [InlineData("Traefik router a is disabled: its middleware sso: address: there is no routed service sso", "traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.routers.a.middlewares", "sso", "traefik.http.middlewares.sso.forwardauth.address", "http://sso:9091/verify", "traefik.http.services.a.loadbalancer.server.port", "80")]
    [InlineData("Traefik router a is disabled: no label defines the middleware sso@file: add traefik.http.middlewares.sso.… to any service", "traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.routers.a.middlewares", "sso@file", "traefik.http.services.a.loadbalancer.server.port", "80")]
    [InlineData("Traefik router a is disabled: its port is not known: add the label traefik.http.services.a.loadbalancer.server.port=8000", "traefik.http.routers.a.rule", "Host(`a`)")]
    [InlineData("Traefik router a is disabled: unknown entry point lan", "traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.routers.a.entrypoints", "lan", "traefik.http.services.a.loadbalancer.server.port", "80")]
    [InlineData("traefik.frontend.rule is a label of Traefik 1", "traefik.frontend.rule", "Host:a")]
    [InlineData("Caddy site a.example is disabled: abort: this directive is not supported", "caddy", "a.example", "caddy.reverse_proxy", "{{upstreams}}", "caddy.abort", "/x")]
    [InlineData("Caddy site a.example is disabled: reverse_proxy: it can only proxy to its own service", "caddy", "a.example", "caddy.reverse_proxy", "localhost:9090")]
    [InlineData("Caddy site a.example is disabled: it routes to no service", "caddy", "a.example")]
    public void What_is_not_understood_opens_nothing_and_is_named(string fault, params string[] labels)
    {
        var table = new RouteTable([new("web", Labels(labels))]);
        Assert.Empty(table.Routes);
        Assert.StartsWith($"web: {fault}", Assert.Single(table.Faults).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "skep.ports", "a.example:80")]
    [InlineData(true, "Traefik.Http.Routers.a.rule", "Host(`a`)")]
    [InlineData(false, "traefik.http.routers.a.rule", "Host(`a`)", "traefik.enable", "false")]
    [InlineData(false, "traefik.http.middlewares.a.compress", "true")]
    [InlineData(true, "caddy_1", "a.example")]
    [InlineData(false, "caddy.email", "ann@example.com", "caddy_0", "(snippet)", "caddy_ingress_network", "x")]
    [InlineData(false, "com.example", "x")]
    public void A_service_with_addresses_belongs_on_the_network_of_the_edges(bool isRouted, params string[] labels) => Assert.Equal(isRouted, RouteLabels.IsRouted(Labels(labels)));

    [Fact]
    public void The_route_that_says_most_counts()
    {
        var table = new RouteTable([new("all", Labels("skep.ports", "a.example:80")), new("api", Labels("skep.ports", "a.example/api:80"))]);
        Assert.Equal("api", table.Find(new RequestHead("a.example", "/api/x", "GET"))?.Service);
        Assert.Equal("all", table.Find(new RequestHead("a.example", "/", "GET"))?.Service);
        Assert.Null(table.Find(new RequestHead("b.example", "/", "GET")));
        Assert.Equal(["a.example"], table.SecureHosts);
    }

    [Fact]
    public void An_exact_hostname_comes_before_a_wildcard()
    {
        var table = new RouteTable([new("all", Labels("skep.ports", "*.wc.example:80")), new("one", Labels("skep.ports", "a.wc.example:80"))]);
        string? ServiceOf(string host) => table.Find(new RequestHead(host, "/", "GET"))?.Service;
        Assert.Equal(("one", "all", null), (ServiceOf("a.wc.example"), ServiceOf("b.wc.example"), ServiceOf("wc.example")));
    }

    [Theory]
    [InlineData("traefik.http.services.a.loadbalancer.healthcheck.path", "/", "health checks are not run")]
    [InlineData("traefik.tcp.routers.ssh.rule", "HostSNI(`*`)", "routers are not served")]
    [InlineData("traefik.http.router.a.middlewares", "login", "no effect: traefik.http.router.a.middlewares")]
    [InlineData("traefik.http.services.a.loadbalancer.server.weight", "2", "no effect: traefik.http.services.a.loadbalancer.server.weight")]
    [InlineData("traefik.http.middlewares.m.compress.encodings", "zstd", "middleware m have no effect: encodings")]
    [InlineData("traefik.http.routers.a.entrypoints", "", "serves HTTP and HTTPS")]
    [InlineData("caddy.email", "ann@example.com", "global option email has no effect")]
    public void No_label_is_ignored_silently(string label, string value, string note)
    {
        var labels = Labels(
            "traefik.enable", "true", "traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.routers.a.entrypoints", "web",
            "traefik.http.services.a.loadbalancer.server.port", "80", "traefik.http.routers.a.middlewares", "m", "traefik.http.middlewares.m.compress", "true");
        Assert.Empty(new RouteTable([new("web", labels)]).Notes);
        labels[label] = value;
        Assert.Contains(note, Assert.Single(new RouteTable([new("web", labels)]).Notes).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_target_that_matches_two_guarded_routes_is_refused()
    {
        var table = new RouteTable([
            new("site", Labels("skep.ports", "a.example:80/http", "skep.edge.login", $"bob:{Hash}")),
            new("admin", Labels("skep.ports", "a.example/admin:80/http", "skep.edge.login", $"ann:{Hash}"))]);
        Assert.Equal("admin", table.Find(new RequestHead("a.example", "/%61dmin/a%2Fb", "GET"))?.Service);
        var step = Assert.Single(table.Find(new RequestHead("a.example", "/x/..%2Fadmin", "GET"))!.Steps);
        Assert.Equal(400, Assert.IsType<FixedResponse>(step).Status);
    }

    private static RouteStep Step(string settings) => Assert.Single(Assert.Single(Read([
        "traefik.http.routers.a.rule", "Host(`a`)", "traefik.http.services.a.loadbalancer.server.port", "80", "traefik.http.routers.a.middlewares", "m",
        .. settings.Split('|').SelectMany(setting => setting.Split('=', 2)).Select((text, i) => i % 2 == 0 ? $"traefik.http.middlewares.m.{text}" : text)])).Steps);

    private static IReadOnlyList<Route> Read(params string[] labels)
    {
        var (routes, faults, _) = RouteLabels.Of([new("web", Labels(labels))]);
        Assert.Empty(faults);
        return routes;
    }

    private static Dictionary<string, string> Labels(params string[] labels) => labels.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
}
