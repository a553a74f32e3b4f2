using System.Net;
using Xunit;

namespace Skep.UnitTests.Api.Swarm;

/// <summary>A service without a project comes to the proxy's network, where a project's web asks for its own search.</summary>
public sealed class ProxyNamesTests : IAsyncLifetime
{
    private const string Proxy = """{"Target":"skep-edge_services"}""";
    private const string Create = "/services/create";

    private SwarmHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        _host = await SwarmHost.StartAsync();
        await CreateNetworkAsync("skep-edge_services");
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory]
    [InlineData("wiki", false, "search", Proxy)]
    [InlineData("shop", true, "search", Proxy)]
    [InlineData("wiki", false, "other", """{"Target":"skep-edge_services","Aliases":["search"]}""")]
    public async Task It_cannot_take_the_name_where_engines_ask_the_proxys_network_first(
        string project, bool isInternal, string name, string network)
    {
        await DeployAsync(project, isInternal);

        var refusal = await _host.RefusedAsync(HttpStatusCode.Conflict, "POST", Create, Service(name, network));

        Assert.Equal($"{project}_web would reach {name} instead of {project}_search by the name search, on the network "
            + $"skep-edge_services. Choose another name, or deploy {project} with x-isolate-routes: true", refusal);
    }

    [Fact]
    public async Task Nor_by_joining_that_network_later()
    {
        await DeployAsync("wiki");
        await _host.PostAsync(Create, Service("search", ""), HttpStatusCode.Created);
        Assert.Contains("instead of wiki_search",
            await _host.RefusedAsync(HttpStatusCode.Conflict, "POST", await UpdatePathAsync("search"), Service("search", Proxy)));
    }

    [Theory]
    [InlineData("shop", "", "search")]
    [InlineData("wiki", """, "DNSConfig":{"Search":["wiki_default"],"Options":["ndots:1"]}""", "search")]
    [InlineData("wiki", "", "web")]
    public async Task It_may_have_a_name_that_takes_no_requests(string project, string container, string name)
    {
        await DeployAsync(project, container: container);
        Assert.Equal(HttpStatusCode.Created, (await _host.CallAsync("POST", Create, Service(name, Proxy))).Code);
    }

    [Fact]
    public async Task It_keeps_a_name_that_it_had_first()
    {
        await _host.PostAsync(Create, Service("search", Proxy), HttpStatusCode.Created);
        await DeployAsync("wiki");
        var changed = Service("search", Proxy, container: """, "Env":["A=1"]""");
        Assert.Equal(HttpStatusCode.OK, (await _host.CallAsync("POST", await UpdatePathAsync("search"), changed)).Code);
    }

    private static string Service(string name, string networks, string? project = null, string container = "") => $$"""
        { "Name":"{{name}}", "Labels":{ {{(project is null ? "" : $"\"com.docker.stack.namespace\":\"{project}\"")}} },
          "TaskTemplate":{ "ContainerSpec":{ "Image":"app"{{container}} }, "Networks":[{{networks}}] },
          "Mode":{ "Replicated":{ "Replicas":0 } } }
        """;

    private async Task CreateNetworkAsync(string name, bool isInternal = false) => await _host.PostAsync("/networks/create",
        $$"""{"Name":"{{name}}","Driver":"overlay","Internal":{{(isInternal ? "true" : "false")}} }""", HttpStatusCode.Created);

    private async Task DeployAsync(string project, bool isInternal = false, string container = "")
    {
        await CreateNetworkAsync($"{project}_default", isInternal);
        string Own(string alias) => $$"""{"Target":"{{project}}_default","Aliases":["{{alias}}"]}""";
        await _host.PostAsync(Create, Service($"{project}_search", Own("search"), project), HttpStatusCode.Created);
        await _host.PostAsync(Create, Service($"{project}_web", $"{Own("web")},{Proxy}", project, container), HttpStatusCode.Created);
    }

    private async Task<string> UpdatePathAsync(string name) =>
        $"/services/{name}/update?version={(await _host.GetAsync($"/services/{name}"))["Version"]!["Index"]}";
}
