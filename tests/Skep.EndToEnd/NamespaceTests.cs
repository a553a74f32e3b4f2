using System.Net;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Teams on real engines. lab/namespaces has their routing meshes, which need IPVS.</summary>
[Trait("Category", "slow")]
public sealed class NamespaceTests(SecondCluster second) : ThirdClusterTest(second), IDisposable
{
    private const string Project = """
        version: "3.8"
        services:
          web:
            image: box:1
            command: sh -c 'cat /run/secrets/word >>/data/index.html; httpd -p 80 -h /data; until wget -q -O - http://tasks.web/; do sleep 0.2; done; sleep 1d'
            stop_signal: KILL
            secrets: [word]
            volumes: ["data:/data"]
            deploy: { placement: { constraints: ["node.hostname==h2"] } }
            # ports
        secrets: { word: { file: ./word } }
        volumes: { data: {} }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-teams-");

    private string Admin => Cluster.Peer.Socket(Cluster.Hosts);

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Two_teams_run_the_same_stack_on_one_node_and_share_nothing()
    {
        OnlySkepd("stock managers have no namespaces");
        string[] teams = ["team-a", "team-b"];
        foreach (var team in teams)
            await SkepTool.Run("-H", Admin, "namespace", "create", team);
        await DeployAsync("team-a", Project);
        (await DockerAsync("team-b", $"stack deploy --resolve-image never -c {Write("team-b", Project)} shop")).OrFail();
        foreach (var team in teams)
            Assert.Equal([team], (await Eventually.SeeAsync($"the word of {team}", 60, () => DockerAsync(team, "service logs --raw shop_web"), log => log.Lines.Length > 0)).Lines);
        Assert.Equal(["shop@team-a", "shop@team-b"], (await Cluster.Docker("stack ls --format {{.Name}}")).Lines);
        Assert.Contains("nothing to do", await DeployAsync("team-a", Project));
        Assert.Contains("outside the namespace", (await DockerAsync("team-a", "ps")).Err);

        var address = (await Cluster.Engine("h2", $"exec {await ContainerAsync("team-b")} hostname -i")).Out.Trim();
        foreach (var team in teams)
            Assert.Equal(team == "team-b", (await Cluster.TryEngine("h2", $"exec {await ContainerAsync(team)} ping -c 1 -W 2 {address}")).ExitCode == 0);
        await Task.WhenAll(teams.Select(RemoveAsync));

        async Task<string> ContainerAsync(string team) => (await Cluster.Engine("h2", $"ps -q --filter label=skep.namespace={team}")).Lines.Single();
    }

    [Fact]
    public async Task A_team_with_a_node_has_its_own_edge()
    {
        OnlySkepd("stock managers have no namespaces");
        var image = await Monitoring.LoadAgentAsync(Cluster.Hosts);
        using var authority = new TestAuthority(Cluster.Hosts.Address("h254"), Cluster.Hosts.Address("h2")).Prepare();
        await authority.StartAsync();
        await SkepTool.Run("-H", Admin, "namespace", "create", "team-a", "--nodes", "h2");
        var inside = new Dictionary<string, string>(authority.Trust) { ["SKEP_NAMESPACE"] = "team-a" };
        (await Command.Run(SkepTool.Program, ["-H", Admin, "edge", "up", "--image", image, "--authority", authority.Acme, "--docker-socket", Admin["unix://".Length..]], TimeSpan.FromMinutes(1), environment: inside)).OrFail();
        await DeployAsync("team-a", Project.Replace("# ports", "x-ports: [\"shop.example.test:80/https\"]", StringComparison.Ordinal));
        using var client = await authority.ClientAsync(new IPEndPoint(IPAddress.Parse(Cluster.Hosts.Address("h2")), 0));
        await Eventually.SeeAsync("the shop by https", 60, () => client.GetStringAsync("https://shop.example.test/").ContinueWith(page => page.IsCompletedSuccessfully ? page.Result : "", TaskScheduler.Default), page => page.StartsWith("team-a", StringComparison.Ordinal));
        Assert.Contains("shop.example.test", (await SkepTool.Run("-H", SocketOf("team-a"), "routes")).Out);
        Assert.DoesNotContain("shop.example.test", (await SkepTool.Try("-H", Admin, "routes")).Out);

        (await Command.Run(SkepTool.Program, ["-H", Admin, "edge", "down", "--yes"], TimeSpan.FromMinutes(1), environment: inside)).OrFail();
        await SkepTool.Run("-H", Admin, "namespace", "move", "h2", "common", "--yes", "--abandon-volume", "ns.team-a.shop_data");
        await RemoveAsync("team-a");
        // The move takes some seconds, in which the next test could not use h2.
        await Cluster.Docker($"{Create} --name back --constraint node.hostname==h2 box:1 sleep 1d");
        await Cluster.WaitForReplicas("back", "1/1");
    }

    private string SocketOf(string team) => SkepdPeer.SocketOn(Cluster.Hosts, "h1", team);

    private Task<CommandResult> DockerAsync(string team, string line) => Command.Run(Lab.Cluster.DockerCli, ["-H", SocketOf(team), .. Command.Words(line)], TimeSpan.FromMinutes(1));

    private string Write(string team, string project)
    {
        var folder = _folder.CreateSubdirectory($"{team}/shop").FullName;
        File.WriteAllText($"{folder}/word", team + "\n");
        File.WriteAllText($"{folder}/compose.yaml", project);
        return $"{folder}/compose.yaml";
    }

    private async Task<string> DeployAsync(string team, string project)
    {
        var path = new Dictionary<string, string> { ["PATH"] = await TestPrograms.PathWithComposeAsync() };
        return (await Command.Run(SkepTool.Program, ["-H", SocketOf(team), "deploy", "--yes", "-f", Write(team, project)], TimeSpan.FromMinutes(3), environment: path)).OrFail().Out;
    }

    private async Task RemoveAsync(string team)
    {
        await Eventually.SeeAsync($"{team} to go", 60, async () =>
        {
            await DockerAsync(team, "stack rm shop skep-edge");
            return await SkepTool.Try("-H", Admin, "namespace", "rm", team, "--yes");
        }, removal => removal.ExitCode == 0);
        await Eventually.SeeAsync($"the volume of {team} to go", 60, () => Cluster.TryEngine("h2", $"volume rm ns.{team}.shop_data"), removal => removal.ExitCode == 0);
    }
}
