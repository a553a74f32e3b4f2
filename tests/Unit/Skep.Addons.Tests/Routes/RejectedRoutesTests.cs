using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Routes;

/// <summary>A route whose labels are rejected answers 503. Its requests never reach a broader route.</summary>
public sealed class RejectedRoutesTests
{
    private const string Admin = "traefik.http.routers.admin";
    private const string AdminRule = "Host(`a.example`) && PathPrefix(`/admin`)";

    /// <summary>The broad route, which serves all of a.example without a login.</summary>
    private static readonly string[] Site =
    [
        "traefik.http.routers.site.rule", "Host(`a.example`)",
        "traefik.http.services.web.loadbalancer.server.port", "PORT",
    ];

    [Theory]
    [InlineData($"{Admin}.middlewares", "auth", "traefik.http.middlewares.auth.digestauth.users", "ann:realm:0123")]
    [InlineData($"{Admin}.middlewares", "auth", "traefik.http.middlewares.auth.basicauth.users", "ann:plain")]
    [InlineData($"{Admin}.middlewares", "sso@file")]
    [InlineData($"{Admin}.middleware", "misspelt")]
    [InlineData($"{Admin}.entrypoints", "lan")]
    [InlineData($"{Admin}.service", "api@internal")]
    public async Task A_rejected_Traefik_router_answers_503(params string[] labels) =>
        Assert.Equal((503, 200), await RequestAsync([.. Site, $"{Admin}.rule", AdminRule, .. labels]));

    [Theory]
    [InlineData($"{AdminRule} && Country(`ie`)", 200)]
    [InlineData($"{AdminRule} && !Country(`ie`)", 200)]
    [InlineData($"{AdminRule} && !(Country(`ie`) || !ClientIP(`nonsense`))", 200)]
    [InlineData("HostRegexp(`(`) && PathPrefix(`/admin`)", 200)]
    [InlineData("Host(`a.example`) && PathRegexp(`^/[[:alpha:]]+`)", 503)]
    [InlineData("Host(`a.example`) && PathPrefix(`/admin`", 503)]
    [InlineData("Host(a.example) && PathPrefix(/admin)", 503)]
    [InlineData("PathPrefix(`/admin`) and more", 503)]
    public async Task An_unreadable_rule_closes_all_that_it_may_have_meant(string rule, int elsewhere) =>
        Assert.Equal((503, elsewhere), await RequestAsync([.. Site, $"{Admin}.rule", rule]));

    [Theory]
    [InlineData("skep.ports", "a.example/admin:PORT/http", "skep.edge.login", "ann:plain")]
    [InlineData("skep.ports", "a.example/admin:PORT/http", "skep.edge.logn", "x")]
    [InlineData("skep.ports", "a.example/admin:70000/http")]
    [InlineData("skep.ports", "a.example/admin:PORT/htps")]
    [InlineData("skep.ports", "a.example/admin")]
    [InlineData("skep.ports", "http://a.example/admin:PORT")]
    public async Task A_rejected_address_answers_503(params string[] labels) =>
        Assert.Equal((503, 200), await RequestAsync([.. Site, .. labels]));

    [Theory]
    [InlineData(503, "caddy", "http://a.example", "caddy.reverse_proxy", "{{upstreams PORT}}", "caddy.basicauth.ann", "plain")]
    [InlineData(503, "caddy", "http://a.example", "caddy.reverse_proxy", "{{upstreams PORT}}", "caddy.basicauth.ann", "\"\\q\"")]
    [InlineData(503, "caddy", "http://a.example", "caddy.import", "missing")]
    [InlineData(200, "caddy", "http://a.example/admin*", "caddy.reverse_proxy", "{{upstreams PORT}}")]
    public async Task A_rejected_Caddy_site_answers_503(int elsewhere, params string[] labels) =>
        Assert.Equal((503, elsewhere), await RequestAsync([.. Site, .. labels]));

    [Fact]
    public async Task A_rejected_Caddy_site_keeps_the_priority_of_its_handle_blocks() => Assert.Equal((503, 200), await RequestAsync(
    [
        "caddy_0", "http://a.example, http://www.a.example", "caddy_0.reverse_proxy", "/* {{upstreams PORT}}",
        "caddy_1", "http://a.example", "caddy_1.handle", "/admin/*",
        "caddy_1.handle.reverse_proxy", "{{upstreams PORT}}", "caddy_1.handle.basicauth.ann", "plain",
    ]));

    [Fact]
    public async Task A_rejected_router_keeps_its_priority()
    {
        string[] labels = [.. Site, $"{Admin}.rule", AdminRule, $"{Admin}.middlewares", "missing"];
        Assert.Equal((200, 200), await RequestAsync([.. labels, $"{Admin}.priority", "1"]));
        Assert.Equal((503, 200), await RequestAsync([.. labels, $"{Admin}.priority", "901", "traefik.http.routers.site.priority", "900"]));
    }

    [Theory]
    [InlineData("HostRegexp(`(`) && PathPrefix(`/`)")]
    [InlineData("PathPrefix(`/admin`) and more")]
    [InlineData("Host(`a.example`) || Country(`ie`)")]
    [InlineData("!Host(`b.example`) && PathPrefix(`/")]
    public void An_unreadable_rule_does_not_close_the_hostnames_of_other_services(string rule)
    {
        var table = Table(Service("broken", $"{Admin}.rule", rule), Service("shop", "skep.ports", "b.example:80/http"));
        Assert.Single(table.Faults);
        Assert.Equal("shop", table.Find(new RequestHead("b.example", "/admin", "GET"))?.Service);
    }

    [Fact]
    public void A_rejected_https_route_keeps_its_certificate_and_hides_the_route_of_another_service()
    {
        var table = Table(
            Service("site", "skep.ports", "a.example:80"),
            Service("admin", "skep.ports", "a.example/admin:80 b.example:80", "skep.edge.login", "ann:plain"),
            Service("guessed", "skep.ports", "c.example", $"{Admin}.rule", "Host(`d.example`)", $"{Admin}.entrypoints", "lan"));
        var route = table.Find(new RequestHead("a.example", "/admin", "GET") { IsHttps = true });
        Assert.Equal(("admin", 0), (route?.Service, route?.Port));
        Assert.Equal(["a.example", "b.example"], table.SecureHosts.Order());
    }

    /// <summary>The statuses of /admin/ and of another path, from a real edge that is sent the labels as a controller sends them.</summary>
    private static async Task<(int Admin, int Elsewhere)> RequestAsync(string[] labels)
    {
        await using var edge = new SampleEdge(labels) { HasFaults = true };
        await edge.StartAsync(TestContext.Current.CancellationToken);
        using var admin = await edge.SendAsync("/admin/");
        using var elsewhere = await edge.SendAsync("/shop");
        return ((int)admin.StatusCode, (int)elsewhere.StatusCode);
    }

    private static RouteTable Table(params RoutedService[] services) => new(services);

    private static RoutedService Service(string name, params string[] labels) =>
        new(name, labels.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]));
}
