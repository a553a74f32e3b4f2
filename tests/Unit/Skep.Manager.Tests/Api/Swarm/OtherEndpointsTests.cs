using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Api;
using Skep.Api.Swarm;
using Skep.Api.Swarm.Logs;
using Skep.Api.Swarm.Requests;
using Xunit;

namespace Skep.UnitTests.Api.Swarm;

public sealed class OtherEndpointsTests
{
    [Fact]
    public async Task Secrets_are_kept_but_never_shown_and_configs_are_shown()
    {
        await using var host = await SwarmHost.StartAsync();
        var data = Convert.ToBase64String("hush"u8);
        foreach (var kind in (string[])["secrets", "configs"])
        {
            var id = (string)(await host.PostAsync($"/{kind}/create", $$"""{"Name":"thing","Labels":{"a":"b"},"Data":"{{data}}"}""", HttpStatusCode.Created))!["ID"]!;
            var shown = await host.GetAsync($"/{kind}/thing");
            Assert.Equal(id, (string?)shown["ID"]);
            Assert.Equal(kind == "configs" ? data : null, (string?)shown["Spec"]!["Data"]);
            Assert.Single((await host.GetAsync($$"""/{{kind}}?filters={"label":["a=b"]}""")).AsArray());
            Assert.Empty((await host.GetAsync($$"""/{{kind}}?filters={"name":["x"]}""")).AsArray());
            Assert.Single((await host.GetAsync($$"""/{{kind}}?filters={"name":null}""")).AsArray());
            Assert.Equal(HttpStatusCode.NoContent, (await host.CallAsync("DELETE", $"/{kind}/thing")).Code);
            Assert.Equal($"{kind[..^1]} thing not found", await host.RefusedAsync(HttpStatusCode.NotFound, "DELETE", $"/{kind}/thing"));
            Assert.StartsWith("invalid JSON", await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", $"/{kind}/create", """{"Name":"x","Data":"!"}"""), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Whether_a_secret_has_some_content_is_found_out_without_changing_it()
    {
        await using var host = await SwarmHost.StartAsync();
        await host.PostAsync("/secrets/create", $$"""{"Name":"key","Data":"{{Convert.ToBase64String("hush"u8)}}"}""", HttpStatusCode.Created);
        var before = await host.GetAsync("/secrets/key");
        var path = $"/secrets/{before["ID"]}/update?version={before["Version"]!["Index"]}&onlyLabels=1";
        Assert.EndsWith("only updates to Labels are allowed", await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", path, $$"""{"Name":"key","Data":"{{Convert.ToBase64String("loud"u8)}}"}"""), StringComparison.Ordinal);
        Assert.Equal(before.ToJsonString(), (await host.GetAsync("/secrets/key")).ToJsonString());
        Assert.Equal(HttpStatusCode.OK, (await host.CallAsync("POST", path, $$"""{"Name":"key","Data":"{{Convert.ToBase64String("hush"u8)}}"}""")).Code);
    }

    [Fact]
    public async Task Networks_of_the_cluster_are_listed_and_inspected()
    {
        await using var host = await SwarmHost.StartAsync(null, Given.Network("net1id", "backend"), Given.Network("net2id", "frontend"));
        Assert.Equal(["backend", "frontend"], (await host.GetAsync("/networks")).AsArray().Select(n => (string?)n!["Name"]));
        Assert.Equal(["frontend"], (await host.GetAsync("""/networks?filters={"name":["ront"],"driver":["overlay"],"scope":["swarm"]}""")).AsArray().Select(n => (string?)n!["Name"]));
        Assert.Empty((await host.GetAsync("""/networks?filters={"scope":["local"]}""")).AsArray());
        var network = await host.GetAsync("/networks/backend");
        Assert.Equal(("net1id", "overlay", "swarm", true), ((string?)network["Id"], (string?)network["Driver"], (string?)network["Scope"], (bool)network["Attachable"]!));
        Assert.Equal("""{"Driver":"default","Options":null,"Config":[{"Subnet":"10.0.1.0/24","Gateway":"10.0.1.1"}]}""", network["IPAM"]!.ToJsonString());
        Assert.Equal("network net is ambiguous (2 matches found based on ID prefix)", await host.RefusedAsync(HttpStatusCode.BadRequest, "GET", "/networks/net"));
        Assert.Equal("network x not found", await host.RefusedAsync(HttpStatusCode.NotFound, "GET", "/networks/x"));
        Assert.Equal("network with name backend already exists", await host.RefusedAsync(HttpStatusCode.Conflict, "POST", "/networks/create", """{"Name":"backend","Driver":"overlay"}"""));
        Assert.Equal("operation is not permitted on predefined none network ", await host.RefusedAsync(HttpStatusCode.Forbidden, "POST", "/networks/create", """{"Name":"none","Driver":"overlay"}"""));
        Assert.Equal("cannot downgrade network scope for overlay networks",
            await host.RefusedAsync(HttpStatusCode.Forbidden, "POST", "/networks/create", """{"Name":"x","Driver":"overlay","Scope":"local"}"""));
        Assert.Equal("invalid name: name is empty", await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", "/networks/create", """{"Driver":"overlay"}"""));
        Assert.Equal(network.ToJsonString(), (await host.GetAsync("/networks/")).AsArray()[0]!.ToJsonString());
    }

    [Fact]
    public async Task A_network_says_how_full_it_is()
    {
        await using var host = await SwarmHost.StartAsync(null, Given.Network("net1id", "backend"));
        Assert.Equal("""{"IPAM":{"Subnets":{"10.0.1.0/24":{"IPsInUse":3,"DynamicIPsAvailable":253}}}}""", (await host.GetAsync("/v1.52/networks/backend"))["Status"]!.ToJsonString());
        Assert.Null((await host.GetAsync("/v1.51/networks/backend"))["Status"]);
    }

    [Fact]
    public async Task A_subnet_that_is_taken_is_refused_at_once()
    {
        await using var host = await SwarmHost.StartAsync(null, Given.Network("net1id", "backend"));
        static string Network(string name, string subnet) => $$$"""{"Name":"{{{name}}}","Driver":"overlay","IPAM":{"Config":[{"Subnet":"{{{subnet}}}"}]}}""";
        Assert.Equal("rpc error: code = InvalidArgument desc = invalid pool request: Pool overlaps with other one on this address space: network backend has 10.0.1.0/24",
            await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", "/networks/create", Network("wide", "10.0.0.0/16")));
        await host.PostAsync("/networks/create", Network("first", "10.7.0.0/16"), HttpStatusCode.Created);
        // It is not allocated yet.
        Assert.Contains("network first has 10.7.0.0/16", await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", "/networks/create", Network("second", "10.7.3.0/24")), StringComparison.Ordinal);
        await host.PostAsync("/networks/create", Network("any", "0.0.0.0/22"), HttpStatusCode.Created);
        await host.PostAsync("/networks/create", Network("other", "0.0.0.0/22"), HttpStatusCode.Created);
    }

    [Fact]
    public async Task The_clusters_names_for_the_engines_own_networks_are_found_by_scope_or_id()
    {
        var predefined = Given.Network("idofhost", "host");
        predefined.PutNetwork.Network.Spec.Annotations.Labels["com.docker.swarm.predefined"] = "true";
        predefined.PutNetwork.Network.DriverState = new Wire.Driver { Name = "host" };
        await using var host = await SwarmHost.StartAsync(null, predefined);
        foreach (var path in (string[])["/networks/host?scope=swarm", "/networks/idofhost"])
            Assert.Equal("idofhost", (string?)(await host.GetAsync(path))["Id"]);
        Assert.Equal("network host not found", await host.RefusedAsync(HttpStatusCode.NotFound, "GET", "/networks/host"));
        Assert.Equal("network none not found", await host.RefusedAsync(HttpStatusCode.NotFound, "GET", "/networks/none?scope=swarm"));
        Assert.Empty((await host.GetAsync("/networks")).AsArray());
        Assert.Equal("network with name host already exists", await host.RefusedAsync(HttpStatusCode.Conflict, "POST", "/networks/create", """{"Name":"host","Driver":"overlay"}"""));
    }

    [Fact]
    public async Task A_volume_of_the_cluster_is_refused_and_others_are_the_engines()
    {
        await using var host = await SwarmHost.StartAsync();
        Assert.Contains("no cluster volumes", await host.RefusedAsync(HttpStatusCode.NotImplemented, "POST", "/volumes/create", """{"Name":"v","ClusterVolumeSpec":{}}"""), StringComparison.Ordinal);
        foreach (var body in (string[])["""{"Name":"v","ClusterVolumeSpec":null}""", "[", ""])
            Assert.Contains("no Docker Engine", await host.RefusedAsync(HttpStatusCode.ServiceUnavailable, "POST", "/volumes/create", body), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prune_removes_the_networks_that_nobody_uses_and_the_filters_mean()
    {
        await using var host = await SwarmHost.StartAsync(null, Given.Network("id1", "used"), Given.Network("id2", "unused"));
        await host.PostAsync("/networks/create", """{"Name":"labelled","Driver":"overlay","Labels":{"keep":"1"}}""", HttpStatusCode.Created);
        await host.PostAsync("/services/create", """{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"a"},"Networks":[{"Target":"used"}]}}""", HttpStatusCode.Created);
        Assert.Equal("invalid filter 'name'", await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", """/networks/prune?filters={"name":["a"]}"""));
        Assert.StartsWith("invalid timestamp \"soon\"", await host.RefusedAsync(HttpStatusCode.BadRequest, "POST", """/networks/prune?filters={"until":["soon"]}"""), StringComparison.Ordinal);
        Assert.Equal("[]", await PruneAsync("""{"until":["24h"]}"""));
        Assert.Equal("[\"unused\"]", await PruneAsync("""{"label!":["keep"]}"""));
        Assert.Equal("[\"labelled\"]", await PruneAsync("""{"label":["keep=1"]}"""));
        Assert.Equal("[]", await PruneAsync("{}"));

        async Task<string> PruneAsync(string filters) =>
            (await host.PostAsync("/networks/prune?filters=" + filters, ""))!["NetworksDeleted"]?.ToJsonString() ?? "[]";
    }

    [Theory]
    [InlineData("1h30m", "2026-01-02T01:30:00Z")]
    [InlineData("1.5s", "2026-01-02T02:59:58.5Z")]
    [InlineData("2025-12-24T18:00:00+01:00", "2025-12-24T17:00:00Z")]
    [InlineData("2025-12-24T18:00:00.25Z", "2025-12-24T18:00:00.25Z")]
    [InlineData("2025-12-24Z", "2025-12-24T00:00:00Z")]
    [InlineData("1700000000.5", "2023-11-14T22:13:20.5Z")]
    [InlineData("1x", null)]
    [InlineData("1d", null)]
    [InlineData("h", null)]
    [InlineData("1.5.h", null)]
    [InlineData("", null)]
    [InlineData("99999999999999999999999999h", null)]
    [InlineData("999999999h", null)]
    public void Moments_are_read_as_docker_reads_them(string text, string? expected)
    {
        var now = new DateTimeOffset(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);
        if (expected is null)
            Assert.Throws<ApiException>(() => Moments.Parse(text, now));
        else
            Assert.Equal(DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture), Moments.Parse(text, now));
    }

    [Fact]
    public async Task Events_tell_past_and_future()
    {
        await using var host = await SwarmHost.StartAsync();
        await host.PostAsync("/services/create", Given.Service("before"), HttpStatusCode.Created);
        using var stream = await host.StreamAsync("/events?since=1&filters=" + Uri.EscapeDataString("""{"type":["service","config"]}"""));
        var created = await NextAsync(stream);
        Assert.Equal(("service", "create", "before", "swarm"), ((string?)created["Type"], (string?)created["Action"], (string?)created["Actor"]!["Attributes"]!["name"], (string?)created["scope"]));
        Assert.InRange((long)created["timeNano"]! / 1_000_000_000, (long)created["time"]!, (long)created["time"]!);

        await host.PostAsync("/configs/create", """{"Name":"c","Data":"YQ=="}""", HttpStatusCode.Created);
        while ((string?)(created = await NextAsync(stream))["Type"] != "config")
            Assert.Equal("update", (string?)created["Action"]); // the service, as it is allocated
        Assert.Equal("c", (string?)created["Actor"]!["Attributes"]!["name"]);

        var service = await host.GetAsync("/services/before");
        service["Spec"]!["Mode"]!["Replicated"]!["Replicas"] = 7;
        await host.PostAsync($"/services/before/update?version={service["Version"]!["Index"]}", service["Spec"]!.ToJsonString());
        JsonNode updated;
        while ((updated = await NextAsync(stream))["Actor"]!["Attributes"]!["replicas.new"] is null)
            Assert.Equal("update", (string?)updated["Action"]);
        Assert.Equal(("2", "7"), ((string?)updated["Actor"]!["Attributes"]!["replicas.old"], (string?)updated["Actor"]!["Attributes"]!["replicas.new"]));
    }

    [Fact]
    public async Task Events_end_when_the_time_is_up_and_begin_when_the_swarm_does()
    {
        await using var host = await SwarmHost.StartOutsideAsync();
        using var stream = await host.StreamAsync($"/events?until={DateTimeOffset.UtcNow.AddSeconds(3).ToUnixTimeSeconds()}");
        host.Enter(new SwarmStatus(LocalNodeState.Active, "n", "10.0.0.1", "m", "m"));
        await host.PostAsync("/configs/create", """{"Name":"c","Data":"YQ=="}""", HttpStatusCode.Created);
        Assert.Equal("config", (string?)(await NextAsync(stream))["Type"]);
        Assert.Null(await stream.ReadLineAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Logs_are_framed_stamped_and_detailed()
    {
        await using (var host = await SwarmHost.StartAsync())
        {
            await host.PostAsync("/services/create", Given.Service("web"), HttpStatusCode.Created);
            Assert.Contains("docker logs", await host.RefusedAsync(HttpStatusCode.NotImplemented, "GET", "/services/web/logs?stdout=1"), StringComparison.Ordinal);
            Assert.Equal("Bad parameters: you must choose at least one stream", await host.RefusedAsync(HttpStatusCode.BadRequest, "GET", "/services/web/logs"));
        }
        await using var withLogs = await SwarmHost.StartAsync(new TwoLines());
        await withLogs.PostAsync("/services/create", Given.Service("web"), HttpStatusCode.Created);
        var (_, body) = await withLogs.CallAsync("GET", "/services/web/logs?stdout=1&stderr=1&details=1&timestamps=1&tail=5");
        var first = "2026-01-01T00:00:00.000000007Z a+b=c,com.docker.swarm.node.id=n,com.docker.swarm.service.id=s,com.docker.swarm.task.id=t one\n";
        Assert.Equal($"\u0001\0\0\0\0\0\0{(char)first.Length}{first}", body[..(8 + first.Length)]);
        Assert.Equal('\u0002', body[8 + first.Length]);
        Assert.EndsWith("two\n", body, StringComparison.Ordinal);
        // Engines send both streams, whichever is asked for.
        Assert.EndsWith("one\n", (await withLogs.CallAsync("GET", "/services/web/logs?stdout=1&tail=5")).Body, StringComparison.Ordinal);
        Assert.Equal("\u0002\0\0\0\0\0\0\u0004two\n", (await withLogs.CallAsync("GET", "/services/web/logs?stderr=1&tail=5")).Body);
    }

    [Fact]
    public async Task A_log_that_goes_on_begins_with_the_nodes_that_are_missing()
    {
        await using var host = await SwarmHost.StartAsync(new TwoLines());
        await host.PostAsync("/services/create", Given.Service("web"), HttpStatusCode.Created);
        await Eventually.TrueAsync(() => host.Store.Read(state => state.Tasks.All.All(task => task.NodeId.Length > 0)));
        var node = host.Store.Read(state => state.Tasks.All.First().NodeId);
        Assert.DoesNotContain("cannot be reached", (await host.CallAsync("GET", "/services/web/logs?stdout=1&stderr=1&follow=1&tail=5")).Body, StringComparison.Ordinal);
        await host.RunAndLoseAsync(node);
        Assert.Contains("cannot be reached, so the logs of its tasks are missing here", (await host.CallAsync("GET", "/services/web/logs?stdout=1&stderr=1&follow=1&tail=5")).Body, StringComparison.Ordinal);
    }

    private static async Task<JsonNode> NextAsync(StreamReader stream) =>
        JsonNode.Parse((await stream.ReadLineAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(TimeSpan.FromSeconds(30)))!)!;

    private sealed class TwoLines : IServiceLogs
    {
        public async IAsyncEnumerable<ServiceLogMessage> ReadAsync(ServiceLogQuery query, [EnumeratorCancellation] CancellationToken cancellation)
        {
            await Task.Yield();
            Assert.Equal((5L, 1), (query.Tail!.Value, query.ServiceIds.Count));
            yield return new ServiceLogMessage
            {
                ServiceId = "s",
                NodeId = "n",
                TaskId = "t",
                Timestamp = new() { Seconds = 1767225600, Nanos = 7 },
                Attributes = [new("a b", "c")],
                Data = Encoding.UTF8.GetBytes("one\n"),
            };
            yield return new ServiceLogMessage { ServiceId = "s", NodeId = "n", TaskId = "t", IsStderr = true, Data = Encoding.UTF8.GetBytes("two\n") };
        }
    }
}
