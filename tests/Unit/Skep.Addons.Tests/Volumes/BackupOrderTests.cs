using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Docker;
using Skep.Stacks.Engine;
using Skep.Volumes.Scheduling;
using Xunit;

namespace Skep.UnitTests.Volumes;

public sealed class BackupOrderTests
{
    private static readonly BackupOrder s_order = new("shop", ["shop_data"]);

    [Fact]
    public async Task An_order_whose_answer_was_lost_is_found_though_the_scheduler_has_changed_it()
    {
        var manager = new Manager();
        using var api = DockerApi.Connect(manager, "the manager", RetryPolicy.Default with { Report = _ => { } });
        var orders = new BackupOrders(new(api, TimeProvider.System, new LineProgress(_ => { })));

        var ended = await orders.PlaceAsync(s_order, TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);

        Assert.Equal(BackupOrderState.Succeeded, ended.State);
        Assert.Null(manager.Config);
    }

    /// <summary>Loses the answer to the first write, and its scheduler is done at once.</summary>
    private sealed class Manager : HttpMessageHandler
    {
        public string? Config { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var path = request.RequestUri!.Segments[^1];
            if (path == "create" && Config is null)
            {
                var spec = JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken))!;
                spec["Labels"] = JsonSerializer.SerializeToNode((s_order with { State = BackupOrderState.Succeeded }).ToLabels());
                Config = new JsonObject { ["ID"] = "order", ["Spec"] = spec }.ToJsonString();
                throw new HttpRequestException("the connection was reset");
            }
            if (request.Method == HttpMethod.Delete)
                Config = null;
            var (status, body) = path switch
            {
                "create" => (HttpStatusCode.Conflict, """{"message":"the config already exists"}"""),
                "configs" => (HttpStatusCode.OK, $"[{Config}]"),
                _ => (HttpStatusCode.OK, Config ?? ""),
            };
            return new(status) { Content = new StringContent(body), Headers = { { PingHeaders.Swarm, PingHeaders.Manager } } };
        }
    }
}
