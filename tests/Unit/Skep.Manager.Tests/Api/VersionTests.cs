using System.Net;
using System.Text.Json.Nodes;
using Skep.Api.Routing;
using Skep.Client;
using Xunit;

namespace Skep.UnitTests.Api;

/// <summary>Engines support different versions of the API, and an upgrade changes them.</summary>
public sealed class VersionTests
{
    private static ApiRoutes Routes => new ApiRoutes().Own("nodes").Map("GET", "/nodes", c => c.WriteJsonAsync(new JsonObject { ["Version"] = c.Version.ToString() }));

    [Theory]
    [InlineData("1.44", "1.53", "1.24", "1.44")]
    [InlineData("1.44", "1.53", "1.53", "1.53")]
    [InlineData("1.12", "1.41", "1.55", "1.41")]
    public async Task The_swarms_part_is_served_whatever_the_engine_supports(string min, string max, string asked, string engineGets)
    {
        await using var api = await ApiFixture.StartAsync(new Engine { Min = min, Max = max }.AnswerAsync, routes: Routes);
        Assert.Equal(asked, (string?)(await JsonAsync(api, $"/v{asked}/nodes"))["Version"]);
        Assert.Equal($"/v{engineGets}/info", (string?)(await JsonAsync(api, $"/v{asked}/info"))["Name"]);
    }

    [Fact]
    public async Task No_version_is_offered_whose_fields_skepd_does_not_know()
    {
        await using var api = await ApiFixture.StartAsync(new Engine { Min = "1.44", Max = "1.99" }.AnswerAsync, routes: Routes);
        using var ping = await api.Client.GetAsync("/_ping");
        Assert.Equal("1.55", ping.Headers.GetValues("Api-Version").Single());
        Assert.Equal("1.55", (string?)(await JsonAsync(api, "/version"))["ApiVersion"]);
        Assert.Equal(HttpStatusCode.BadRequest, (await api.Client.GetAsync("/v1.99/nodes")).StatusCode);
    }

    [Fact]
    public async Task An_upgraded_engine_is_known_at_the_next_ping()
    {
        var engine = new Engine { Min = "1.12", Max = "1.41" };
        await using var api = await ApiFixture.StartAsync(engine.AnswerAsync, routes: Routes);
        Assert.Equal("/v1.41/info", (string?)(await JsonAsync(api, "/v1.41/info"))["Name"]);
        (engine.Min, engine.Max) = ("1.44", "1.53");
        using var ping = await api.Client.GetAsync("/_ping");
        Assert.Equal("1.53", ping.Headers.GetValues("Api-Version").Single());
        Assert.Equal("/v1.44/info", (string?)(await JsonAsync(api, "/v1.41/info"))["Name"]);
        using var nodes = await api.Client.GetAsync("/nodes");
        Assert.Equal("1.53", nodes.Headers.GetValues("Api-Version").Single());
    }

    /// <summary>A client is held for months by a page that many look at.</summary>
    [Fact]
    public async Task Skep_asks_for_the_newest_version_that_both_know_also_after_an_upgrade()
    {
        var engine = new Engine { Min = "1.12", Max = "1.41" };
        await using var api = await ApiFixture.StartAsync(engine.AnswerAsync, routes: Routes);
        using var skep = DockerApi.Connect("unix://" + api.EnginePath);
        Assert.Equal("/v1.41/info", (string?)(await skep.GetAsync("/info", default))["Name"]);
        (engine.Min, engine.Max) = ("1.40", "1.99");
        await skep.GetAsync("/info", default);
        Assert.Equal("/v1.55/info?a=%2Fb", (string?)(await skep.GetAsync("/info?a=%2Fb", default))["Name"]);
        // What skep read and writes back may have settings that it does not know.
        using var body = new StringContent("{}");
        Assert.Contains("/v1.99/services/web/update?version=7", await skep.UploadAsync("/services/web/update?version=7", body, default), StringComparison.Ordinal);
    }

    private static async Task<JsonNode> JsonAsync(ApiFixture api, string path) => JsonNode.Parse(await api.Client.GetStringAsync(path))!;

    /// <summary>Answers /info with the path that it got.</summary>
    private sealed class Engine
    {
        public required string Min { get; set; }

        public required string Max { get; set; }

        public Task AnswerAsync(string head, Stream stream)
        {
            var target = head.Split(' ')[1];
            var body = target == "/version" ? $$"""{"ApiVersion":"{{Max}}","MinAPIVersion":"{{Min}}"}""" : $$"""{"Name":"{{target}}"}""";
            return FakeEngine.SendAsync(stream, $"HTTP/1.1 200 OK\r\nApi-Version: {Max}\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}");
        }
    }
}
