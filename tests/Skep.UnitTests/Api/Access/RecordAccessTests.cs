using System.Net;
using System.Text.Json.Nodes;
using Skep.Docker;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>Releases, volume records and leases at the API.</summary>
public sealed class RecordAccessTests : IAsyncLifetime
{
    private TeamsHost _teams = null!;

    public async ValueTask InitializeAsync() => _teams = await TeamsHost.StartAsync();

    public ValueTask DisposeAsync() => _teams.DisposeAsync();

    [Theory]
    [InlineData("admin")]
    [InlineData("operator")]
    [InlineData("admin@red")]
    [InlineData("operator@red")]
    [InlineData("developer@red")]
    [InlineData("developer@green")]
    public async Task Every_role_that_deploys_manages_records(string permit)
    {
        var host = _teams.As(permit);
        foreach (var kind in (string[])[RecordLabels.Release, RecordLabels.Volume, RecordLabels.Lease])
        {
            await host.PostAsync("/configs/create", Spec(kind, "first"), HttpStatusCode.Created);
            var created = Assert.Single(await ListAsync(host, kind))!;
            Assert.Equal(($"shop.{kind}", "eA=="), ((string?)created["Spec"]!["Name"], (string?)created["Spec"]!["Data"]));

            var update = $"/configs/{created["ID"]}/update?version={created["Version"]!["Index"]}";
            Assert.Equal(HttpStatusCode.OK, (await host.CallAsync("POST", update, Spec(kind, "second"))).Code);
            Assert.Contains("out of sequence", (await host.CallAsync("POST", update, Spec(kind, "third"))).Body);
            Assert.Empty(await ListAsync(_teams.As("admin@blue"), kind));

            Assert.Equal(HttpStatusCode.NoContent, (await _teams.As(permit).CallAsync("DELETE", $"/configs/{created["ID"]}")).Code);
        }
    }

    [Fact]
    public async Task The_history_has_who_took_a_lease_but_no_renewals_and_no_waiting()
    {
        var host = _teams.As("developer@red");
        foreach (var kind in (string[])[RecordLabels.Lease, RecordLabels.Volume])
        {
            await host.PostAsync("/configs/create", Spec(kind, "first"), HttpStatusCode.Created);
            await host.RefusedAsync(HttpStatusCode.Conflict, "POST", "/configs/create", Spec(kind, "other"));
            var version = (await host.GetAsync($"/configs/shop.{kind}"))["Version"]!["Index"];
            await host.CallAsync("POST", $"/configs/shop.{kind}/update?version={version}", Spec(kind, "second"));
            await host.CallAsync("DELETE", $"/configs/shop.{kind}");
        }

        async Task<List<string>> HistoryAsync(string name) =>
            [.. (await host.GetAsync($"/skep/history?filter={name}")).AsArray().Select(entry => (string)entry!["what"]!).Order()];
        var volume = await Eventually.SeeAsync("the record's history", 10, () => HistoryAsync("shop.volume"), all => all.Count == 7);
        Assert.Equal(["create", "create", "created", "remove", "removed", "update", "updated"], volume);
        Assert.Equal(["create", "remove"], await HistoryAsync("shop.lease"));
    }

    private static async Task<JsonArray> ListAsync(SwarmHost host, string kind) =>
        (await host.GetAsync($"/configs?{ListFilters.Of([("label", $"{RecordLabels.Kind}={kind}")])}")).AsArray();

    private static string Spec(string kind, string note) => new JsonObject
    {
        ["Name"] = RecordLabels.NameOf("shop", kind),
        ["Labels"] = new JsonObject { [RecordLabels.Kind] = kind, [RecordLabels.Project] = "shop", [$"{RecordLabels.Prefix}note"] = note },
        ["Data"] = "eA==",
    }.ToJsonString();
}
