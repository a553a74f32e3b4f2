using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Routes;

public sealed class StandbyRouteTests
{
    private const string Rule = "Host(`m.test`)";

    [Theory]
    [InlineData(false, Rule, false, "app")]
    [InlineData(true, Rule, false, "page")]
    [InlineData(true, Rule, true, "app")]
    [InlineData(true, "PathPrefix(`/`)", false, "app")]
    public void An_unguarded_service_without_replicas_yields_to_the_same_rule(bool isStopped, string rule, bool isGuarded, string chosen)
    {
        var app = Service("app", Rule, priority: "100") with { IsStopped = isStopped };
        if (isGuarded)
        {
            app.Labels["traefik.http.routers.app.middlewares"] = "lan";
            app.Labels["traefik.http.middlewares.lan.ipallowlist.sourcerange"] = "10.0.0.0/8";
        }
        var table = new RouteTable([app, Service("page", rule, priority: "1")]);
        Assert.Equal(chosen, table.Find(new("m.test", "/", "GET"))?.Service);
    }

    private static RoutedService Service(string name, string rule, string priority) => new(name, new()
    {
        [$"traefik.http.routers.{name}.rule"] = rule,
        [$"traefik.http.routers.{name}.priority"] = priority,
        [$"traefik.http.services.{name}.loadbalancer.server.port"] = "80",
    });
}
