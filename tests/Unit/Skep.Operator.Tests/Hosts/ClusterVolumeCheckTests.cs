using Skep.Client;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>skep cluster adopt --all asks the stock manager before it installs skepd.</summary>
public sealed class ClusterVolumeCheckTests
{
    [Theory]
    [InlineData("null")]
    [InlineData("""[{"Name":"local"}]""")]
    public async Task Other_volumes_are_no_obstacle(string volumes) => Assert.Null(await RefusalAsync(volumes));

    [Fact]
    public async Task Cluster_volumes_are_named_with_their_services() => Assert.Contains(
        "has disk1 (used by db), spare (unused).",
        await RefusalAsync("""
            [{"Name":"local"},{"Name":"spare","ClusterVolume":{"Spec":{}}},
             {"Name":"disk1","ClusterVolume":{"Spec":{"Group":"disks"}}}]
            """));

    private static async Task<string?> RefusalAsync(string volumes)
    {
        using var link = new ManagerLink(DockerApi.Connect(new StockManager(volumes), "stock"));
        return await link.ClusterVolumeRefusalAsync(default);
    }

    private sealed class StockManager(string volumes) : HttpMessageHandler
    {
        private const string Services = """
            [{"Spec":{"Name":"db","TaskTemplate":{"ContainerSpec":{"Mounts":[
              {"Type":"cluster","Source":"group:disks"},{"Type":"volume","Source":"spare"}]}}}}]
            """;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage
            {
                Content = new StringContent(request.RequestUri!.Segments[^1] == "services" ? Services : $$"""{"Volumes":{{volumes}} }"""),
            });
    }
}
