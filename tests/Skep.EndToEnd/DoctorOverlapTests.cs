using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep doctor on real engines, with an overlay network in the hosts' own subnet.</summary>
public sealed class DoctorOverlapTests(SecondCluster second) : SecondClusterTest(second)
{
    private string Manager => Cluster.Peer.Socket(Cluster.Hosts);

    [Fact]
    [Long(Part.Hosts)]
    public async Task The_advice_moves_the_network_and_its_services_return()
    {
        await Cluster.Docker($"network create -d overlay --subnet 10.{Cluster.Hosts.Number}.0.0/24 clash");
        await Cluster.Docker($"{Create} --name web --network name=clash,alias=www box:1 sleep 1d");
        await Cluster.WaitForReplicas("web", "1/1");

        var commands = Assert.Single(await RemediesAsync()).Split("services: ")[1];
        (await Command.Run("bash", ["-c", commands], TimeSpan.FromMinutes(3), environment: new Dictionary<string, string> { ["DOCKER_HOST"] = Manager })).OrFail();

        Assert.Empty(await RemediesAsync());
        Assert.Equal("[www]", (await Cluster.Docker("service inspect -f {{range.Spec.TaskTemplate.Networks}}{{.Aliases}}{{end}} web")).Out.Trim());
        await Cluster.WaitForReplicas("web", "1/1");
    }

    private async Task<IEnumerable<string>> RemediesAsync() =>
        JsonNode.Parse((await SkepTool.Try("-H", Manager, "doctor", "--json")).Out)!["findings"]!.AsArray()
            .Where(finding => (string?)finding!["where"] == "clash")
            .Select(finding => (string)finding!["remedy"]!);
}
