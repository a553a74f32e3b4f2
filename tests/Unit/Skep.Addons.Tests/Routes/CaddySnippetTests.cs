using Skep.Routes;
using Xunit;

namespace Skep.UnitTests.Routes;

public sealed class CaddySnippetTests
{
    [Fact]
    public void A_project_imports_its_own_snippet_and_another_one_only_if_that_is_the_only_one()
    {
        var table = new RouteTable([Site("ann", defines: true), Site("bob", defines: true), Site("eve", defines: false)]);
        Assert.All((string[])["ann", "bob"], project =>
            Assert.Equal(project, Assert.IsType<ResponseHeader>(Assert.Single(table.Routes.Single(route => route.Service == $"{project}_web").Steps)).Value));
        Assert.Contains("eve_web: Caddy site eve.test is disabled: import common is ambiguous",
            Assert.Single(table.Faults).ToString());
        Assert.Empty(new RouteTable([Site("ann", defines: true), Site("eve", defines: false)]).Faults);
    }

    private static RoutedService Site(string project, bool defines)
    {
        var labels = new Dictionary<string, string> { ["caddy"] = $"{project}.test", ["caddy.import"] = "common", ["caddy.reverse_proxy"] = "{{upstreams 80}}" };
        if (defines)
            (labels["caddy_1"], labels["caddy_1.header"]) = ("(common)", $"X-Owner {project}");
        return new($"{project}_web", labels);
    }
}
