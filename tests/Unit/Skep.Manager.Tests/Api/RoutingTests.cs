using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Skep.Api;
using Skep.Api.Routing;
using Xunit;

namespace Skep.UnitTests.Api;

public sealed class RoutingTests
{
    private const string Version = "{\"Version\":\"20.10\",\"ApiVersion\":\"1.41\",\"MinAPIVersion\":\"1.12\",\"Components\":[{\"Name\":\"Engine\"}]}";

    private static Task Engine(string head, Stream stream)
    {
        var target = head.Split(' ')[1];
        return target.Contains("/version", StringComparison.Ordinal) ? FakeEngine.JsonAsync(stream, Version)
            : target.EndsWith("/_ping", StringComparison.Ordinal) ? FakeEngine.SendAsync(stream, $"HTTP/1.1 200 OK\r\nApi-Version: 1.41\r\nBuilder-Version: 1\r\nContent-Length: {(head.StartsWith("HEAD", StringComparison.Ordinal) ? 0 : 2)}\r\nConnection: close\r\n\r\n{(head.StartsWith("HEAD", StringComparison.Ordinal) ? "" : "OK")}")
            : target.Contains("/info", StringComparison.Ordinal) ? FakeEngine.JsonAsync(stream, "{\"Name\":\"h1\",\"Swarm\":{\"LocalNodeState\":\"active\",\"NodeID\":\"w\",\"RemoteManagers\":[{\"NodeID\":\"m\",\"Addr\":\"10.0.0.1:2377\"}]}}")
            : target == "/images/load" ? Task.Delay(Timeout.Infinite)
            : FakeEngine.JsonAsync(stream, "[{\"Name\":\"bridge\"}]");
    }

    private sealed record Spec(string Name, int Replicas);

    private static readonly JsonTypeInfo<Spec> SpecJson =
        new JsonSerializerOptions(JsonSerializerOptions.Default) { PropertyNameCaseInsensitive = true }.GetTypeInfo<Spec>();

    private static ApiRoutes Routes() => new ApiRoutes()
        .Map("GET", "/services/{id}", c => c.WriteJsonAsync(new JsonObject { ["Id"] = c["id"], ["Version"] = c.Version.ToString() }))
        .Map("POST", "/services/create", async c => await c.WriteJsonAsync(await c.ReadJsonAsync(SpecJson, maxBytes: 1000), SpecJson, 201))
        .Map("GET", "/services/create", c => throw new InvalidOperationException("secret\nof the inside"))
        .Map("GET", "/volumes/{name...}", c => c.QueryFlag("mine") ? c.WriteJsonAsync(c["name"]) : c.ForwardAsync())
        .Map("GET", "/networks", async c =>
        {
            var mine = (await c.CallEngineAsync()).EnsureSuccess().Json!.AsArray();
            mine.Add(new JsonObject { ["Name"] = "ingress" });
            await c.WriteJsonAsync(mine);
        });

    [Theory]
    [InlineData("/services/web", 200, "{\"Id\":\"web\",\"Version\":\"1.41\"}\n")]
    [InlineData("/v1.30/services/a%3Ab", 200, "{\"Id\":\"a:b\",\"Version\":\"1.30\"}\n")]
    [InlineData("/v1.99/services/web", 400, "{\"message\":\"client version 1.99 is too new. Maximum supported API version is 1.55\"}\n")]
    [InlineData("/v1.9/services/web", 400, "client version 1.9 is too old. Minimum supported API version is 1.24, please upgrade your client to a newer version\n")]
    [InlineData("/services/create", 500,
        "{\"message\":\"internal error in skepd: InvalidOperationException (see its log: journalctl -u skepd)\"}\n")]
    [InlineData("/volumes/a/b?mine=1", 200, "\"a/b\"\n")]
    [InlineData("/volumes/a/b?mine=0", 200, "[{\"Name\":\"bridge\"}]")]
    [InlineData("/networks", 200, "[{\"Name\":\"bridge\"},{\"Name\":\"ingress\"}]\n")]
    [InlineData("/services/web/logs", 200, "[{\"Name\":\"bridge\"}]")]
    public async Task Claimed_calls_are_answered_others_passed_on(string path, int status, string body)
    {
        await using var api = await ApiFixture.StartAsync(Engine, routes: Routes());
        using var response = await api.Client.GetAsync(path);
        Assert.Equal(status, (int)response.StatusCode);
        Assert.Equal(body, await response.Content.ReadAsStringAsync());
        Assert.Equal("1.41", response.Headers.GetValues("Api-Version").Single());
    }

    /// <summary>The engine takes all of these but the last for "POST /swarm/leave", or sends the client there.</summary>
    [Theory]
    [InlineData("POST /swarm/leave?force=1", "200")]
    [InlineData("POST /v1.41/swarm%2Fleave?force=1", "200")]
    [InlineData("POST /v1.41/%73warm/leav%65?force=1", "200")]
    [InlineData("POST /%761.41/swarm/leave", "200")]
    [InlineData("POST http://docker/v1.41/swarm/leave", "200")]
    [InlineData("POST http://docker/swarm%252Fleave", "engine")]
    [InlineData("POST /v1.41.0/swarm/leave", "400")]
    [InlineData("POST /v1.00041/swarm/leave", "400")]
    [InlineData("POST /v1/swarm/leave", "400")]
    [InlineData("POST //swarm/leave?force=1", "301 /swarm/leave?force=1")]
    [InlineData("POST /v1.41/./swarm/leave", "301 /v1.41/swarm/leave")]
    [InlineData("POST /v1.41/images/%2e%2e/swarm/leave", "301 /v1.41/swarm/leave")]
    [InlineData("POST /v1.41/images%2f..%2fswarm/leave", "301 /v1.41/swarm/leave")]
    [InlineData("POST /../v1.41//swarm/a%20b/", "301 /v1.41/swarm/a%20b/")]
    [InlineData("post /swarm/leave", "404")]
    [InlineData("PUT /swarm/leave", "404")]
    [InlineData("POST /swarm/leave/", "404")]
    [InlineData("POST /swarm", "404")]
    [InlineData("POST /swarm/leave%", "400")]
    [InlineData("POST /swarm%2/leave", "400")]
    [InlineData("POST /swarm%zz/leave", "400")]
    [InlineData("POST /swarm/leave%FF", "400")]
    [InlineData("POST /swarm/leave#now", "400")]
    [InlineData("OPTIONS *", "400")]
    [InlineData("POST /V1.41/swarm/leave", "engine")]
    [InlineData("POST /v1.41/v1.41/swarm/leave", "engine")]
    [InlineData("POST /v1.41/images/a%2Fb:1/push", "engine")]
    public async Task The_engine_gets_only_what_was_judged_to_be_its_own(string line, string expected)
    {
        string? seen = null;
        var routes = new ApiRoutes().Own("swarm").Map("POST", "/swarm/leave", c =>
        {
            c.WriteStatus(200);
            return Task.CompletedTask;
        });
        await using var api = await ApiFixture.StartAsync(
            (head, stream) =>
            {
                if (head.Contains(" /version ", StringComparison.Ordinal)) return Engine(head, stream);
                seen = head;
                return FakeEngine.SendAsync(stream, "HTTP/1.1 418 Engine\r\nContent-Length: 0\r\n\r\n");
            },
            routes: routes);
        using var raw = await api.ConnectAsync();
        await FakeEngine.SendAsync(raw, $"{line} HTTP/1.1\r\nHost: docker\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        var answer = (await FakeEngine.ReadHeadAsync(raw)).Split("\r\n");
        var status = answer[0].Split(' ')[1];
        var location = answer.FirstOrDefault(h => h.StartsWith("Location: ", StringComparison.Ordinal))?["Location:".Length..];
        Assert.Equal(expected, status == "418" ? "engine" : status + location);
        if (expected == "engine") Assert.StartsWith(line.Replace("http://docker", "", StringComparison.Ordinal) + " HTTP/1.1\r\n", seen, StringComparison.Ordinal);
        else Assert.Null(seen);
    }

    [Theory]
    [InlineData("{\"name\":\"x\",\"Replicas\":2,\"Unknown\":{}}", "application/json", 201, "\"Name\":\"x\"")]
    [InlineData("{\"Name\":5}", "application/json", 400, "invalid JSON: ")]
    [InlineData("{\"Name\":", "application/json", 400, "invalid JSON: ")]
    [InlineData("{} {}", "application/json", 400, "invalid JSON: ")]
    [InlineData("null", "application/json", 400, "invalid JSON: ")]
    [InlineData("", "application/json", 400, "invalid JSON: got EOF while reading request body")]
    [InlineData("{}", "text/plain", 400, "unsupported Content-Type header (text/plain): must be 'application/json'")]
    public async Task Bodies_are_checked(string body, string type, int status, string part)
    {
        await using var api = await ApiFixture.StartAsync(Engine, routes: Routes());
        using var response = await api.Client.PostAsync("/v1.41/services/create", new StringContent(body, Encoding.UTF8, type));
        Assert.Equal(status, (int)response.StatusCode);
        Assert.Contains(part, await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_body_over_its_limit_is_refused()
    {
        await using var api = await ApiFixture.StartAsync(Engine, routes: Routes());
        using var response = await api.Client.PostAsync("/services/create", new StringContent(new string(' ', 1001), Encoding.UTF8, "application/json"));
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, response.StatusCode);
    }

    [Theory]
    [InlineData("/services/create", "7FFFFFFF\r\n", 413)]
    [InlineData("/services/create", "zz\r\n", 400)]
    [InlineData("/services/create", "-1\r\n", 400)]
    [InlineData("/services/create", "2\r\n{}x", 400)]
    [InlineData("/services/create", "FFFFFFFF\r\n", 400)]
    [InlineData("/services/create", "FFFFFFFFFFFFFFFFFFFFFFFFF\r\n", 400)]
    [InlineData("/images/load", "zz\r\n", 400)]
    [InlineData("/images/load", "FFFFFFFF\r\n", 400)]
    public async Task A_malformed_chunk_is_a_bad_request(string path, string chunk, int status)
    {
        await using var api = await ApiFixture.StartAsync(Engine, routes: Routes());
        using var raw = await api.ConnectAsync();
        await FakeEngine.SendAsync(raw, $"POST {path} HTTP/1.1\r\nHost: docker\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n{chunk}{new string('x', 2000)}");
        Assert.StartsWith($"HTTP/1.1 {status} ", await FakeEngine.ReadHeadAsync(raw).WaitAsync(TimeSpan.FromSeconds(30)), StringComparison.Ordinal);
    }

    private sealed class Manager : ISwarmInfo
    {
        public string PingStatus => "active/manager";

        public ValueTask<JsonObject> GetInfoAsync(string space, CancellationToken cancellationToken) => ValueTask.FromResult(new JsonObject { ["NodeID"] = "m" });
    }

    [Fact]
    public async Task Ping_version_and_info_are_the_engines_with_the_swarms_part_from_skepd()
    {
        await using var api = await ApiFixture.StartAsync(Engine, swarm: new Manager());
        foreach (var method in new[] { HttpMethod.Get, HttpMethod.Head })
        {
            using var ping = await api.Client.SendAsync(new HttpRequestMessage(method, "/_ping"));
            Assert.Equal(HttpStatusCode.OK, ping.StatusCode);
            Assert.Equal("active/manager", ping.Headers.GetValues("Swarm").Single());
            Assert.Equal("1", ping.Headers.GetValues("Builder-Version").Single());
            Assert.Equal(method == HttpMethod.Get ? "OK" : "", await ping.Content.ReadAsStringAsync());
        }
        var version = JsonNode.Parse(await api.Client.GetStringAsync("/v1.41/version"))!;
        Assert.Equal(["Engine", "Skep"], version["Components"]!.AsArray().Select(c => (string)c!["Name"]!));
        Assert.Equal("1.41", (string)version["ApiVersion"]!);
        var info = JsonNode.Parse(await api.Client.GetStringAsync("/v1.41/info"))!;
        Assert.Equal("h1", (string)info["Name"]!);
        Assert.Equal("{\"NodeID\":\"m\",\"RemoteManagers\":[{\"NodeID\":\"m\",\"Addr\":\"10.0.0.1:2377\"}]}", info["Swarm"]!.ToJsonString());
    }

    [Fact]
    public async Task With_the_engine_down_a_manager_still_answers()
    {
        await using var api = await ApiFixture.StartAsync(swarm: new Manager());
        using var ping = await api.Client.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/_ping"));
        Assert.Equal(HttpStatusCode.OK, ping.StatusCode);
        Assert.Equal("1.55", ping.Headers.GetValues("Api-Version").Single());
        Assert.Equal("active/manager", ping.Headers.GetValues("Swarm").Single());
        var info = JsonNode.Parse(await api.Client.GetStringAsync("/v1.41/info"))!;
        Assert.Equal("m", (string?)info["Swarm"]!["NodeID"]);
        Assert.Contains("does not answer", (string)info["Warnings"]![0]!, StringComparison.Ordinal);
        using var containers = await api.Client.GetAsync("/v1.41/containers/json");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, containers.StatusCode);
    }

    [Fact]
    public async Task With_the_engine_down_a_host_outside_the_swarm_says_so()
    {
        await using var api = await ApiFixture.StartAsync();
        using var ping = await api.Client.GetAsync("/_ping");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, ping.StatusCode);
    }

    [Fact]
    public async Task Without_engine_skepd_answers_itself()
    {
        await using var api = await ApiFixture.StartAsync(noEngine: true);
        Assert.Equal("OK", await api.Client.GetStringAsync("/_ping"));
        Assert.Equal("1.55", (string)JsonNode.Parse(await api.Client.GetStringAsync("/version"))!["ApiVersion"]!);
        Assert.Equal("inactive", (string)JsonNode.Parse(await api.Client.GetStringAsync("/info"))!["Swarm"]!["LocalNodeState"]!);
    }
}
