using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Two projects with equal service names share a network, which sorts before their own.</summary>
public sealed class SharedNetworkTests(SecondCluster second) : ThirdClusterTest(second)
{
    [Fact]
    public async Task A_short_name_means_the_projects_own_service()
    {
        static string Service(string project, string networks, string more = "") => $$"""
            { image: 'box:1', command: "sh -c 'mkdir /w; echo {{project}} >/w/index.html; httpd -f -h /w'", stop_signal: KILL,
                networks: [{{networks}}], {{more}}
                deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s }, placement: { constraints: [node.hostname==h1] } } }
            """;
        const string Networks = "networks: { common: { external: true } }";
        var store = $"""
            name: store
            services:
              web: {Service("store", "default, common")}
              api: {Service("store", "default")}
            {Networks}
            """;
        using var folder = new ComposeFolder(Cluster);
        await Cluster.Docker("network create -d overlay common");
        (await folder.DeployAsync(store)).OrFail();

        var plan = (await folder.DeployAsync(
            $"name: tools\nservices:\n  api: {Service("tools", "common", "hostname: box,")}\n{Networks}")).OrFail();
        Assert.Contains("tools_api (project tools) and store_api (project store) both have the name api",
            plan.Out + plan.Err);
        Assert.Contains("may resolve to tools_api", await StatusAsync());
        // The managers' rules for a deployer's names assume this of engines.
        Assert.Equal(["tools", "tools"], [await FetchAsync("api"), await FetchAsync("box")]);

        (await folder.DeployAsync(store)).OrFail();
        Assert.Equal("store", await FetchAsync("api"));
        Assert.DoesNotContain("may resolve", await StatusAsync());
    }

    private async Task<string> StatusAsync() =>
        (await SkepTool.Try("-H", Cluster.Peer.Socket(Cluster.Hosts), "status", "store")).Out;

    private async Task<string> FetchAsync(string name)
    {
        var web = await Eventually.SeeAsync("one task", 30, () => Cluster.Containers("h1", "store_web"),
            ids => ids.Length == 1);
        return (await Cluster.Engine("h1", $"exec {web[0]} wget -qO- http://{name}/")).Out.Trim();
    }
}
