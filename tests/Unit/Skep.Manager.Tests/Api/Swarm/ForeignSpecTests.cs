using System.Net;
using System.Text.Json.Nodes;
using Skep.View;
using Xunit;

namespace Skep.UnitTests.Api.Swarm;

/// <summary>Specs from clients that know less than skepd, or more.</summary>
public sealed class ForeignSpecTests
{
    private const string Full = """
        {
          "Name": "web",
          "TaskTemplate": {
            "ContainerSpec": {
              "Image": "a@sha256:0000000000000000000000000000000000000000000000000000000000000000", "OomScoreAdj": 7, "Sysctls": {"net.core.somaxconn": "512"}, "CapabilityDrop": ["CAP_CHOWN"],
              "Privileges": {"NoNewPrivileges": true, "AppArmor": {"Mode": "disabled"}, "Seccomp": {"Mode": "unconfined"}},
              "Healthcheck": {"Test": ["CMD", "true"], "StartInterval": 1000000000},
              "Mounts": [{"Type": "tmpfs", "Target": "/tmp", "TmpfsOptions": {"Options": [["noexec"]]}}]
            },
            "Resources": {"Limits": {"Pids": 9, "MemoryBytes": 8388608}, "SwapBytes": 100, "MemorySwappiness": 5},
            "Placement": {"MaxReplicas": 3}
          },
          "Mode": {"Replicated": {"Replicas": 2}}
        }
        """;

    /// <summary>Clients read a service into types of their version, change something, and write it back.</summary>
    [Theory]
    [InlineData("1.30", "OomScoreAdj Privileges Sysctls CapabilityDrop StartInterval Options SwapBytes MemorySwappiness Pids MaxReplicas Placement")]
    [InlineData("1.41", "OomScoreAdj Privileges StartInterval Options SwapBytes MemorySwappiness")]
    [InlineData("1.45", "OomScoreAdj Options SwapBytes MemorySwappiness")]
    [InlineData("1.51", "SwapBytes MemorySwappiness")]
    public async Task An_update_by_an_old_client_deletes_nothing_that_it_does_not_know(string version, string unknown)
    {
        await using var host = await SwarmHost.StartAsync();
        await host.PostAsync("/v1.55/services/create", Full, HttpStatusCode.Created);
        var service = await host.GetAsync("/v1.55/services/web");
        var before = service["Spec"]!["TaskTemplate"]!.ToJsonString();
        Assert.Contains("noexec", before, StringComparison.Ordinal);
        var spec = service["Spec"]!;
        foreach (var name in unknown.Split(' '))
            Remove(spec, name);
        spec["Mode"]!["Replicated"]!["Replicas"] = 5;
        await host.PostAsync($"/v{version}/services/web/update?version={service["Version"]!["Index"]}", spec.ToJsonString());
        service = await host.GetAsync("/v1.55/services/web");
        Assert.Equal(before, service["Spec"]!["TaskTemplate"]!.ToJsonString());
        Assert.Equal(5, (int)service["Spec"]!["Mode"]!["Replicated"]!["Replicas"]!);
    }

    [Fact]
    public async Task A_client_that_knows_a_setting_can_delete_it()
    {
        await using var host = await SwarmHost.StartAsync();
        await host.PostAsync("/v1.55/services/create", Full, HttpStatusCode.Created);
        var service = await host.GetAsync("/v1.55/services/web");
        Remove(service["Spec"]!, "Privileges");
        await host.PostAsync($"/v1.44/services/web/update?version={service["Version"]!["Index"]}", service["Spec"]!.ToJsonString());
        Assert.Null((await host.GetAsync("/v1.55/services/web"))["Spec"]!["TaskTemplate"]!["ContainerSpec"]!["Privileges"]);
    }

    [Fact]
    public async Task What_has_no_effect_is_named()
    {
        await using var host = await SwarmHost.StartAsync();
        var spec = """{"Name":"web","Colour":"","TaskTemplate":{"ContainerSpec":{"Image":"a","Rotation":{"a":1},"Mounts":[{"Type":"bind","Source":"/a","Target":"/a","Speed":3},{"Type":"bind","Source":"/a","Target":"/b","Speed":3}],"Labels":{"any":"thing"}}}}""";
        var created = await host.PostAsync("/v1.55/services/create", spec, HttpStatusCode.Created);
        string[] expected = ["TaskTemplate.ContainerSpec.Rotation has no effect: this manager does not know it", "TaskTemplate.ContainerSpec.Mounts.Speed has no effect: this manager does not know it"];
        Assert.Equal(expected, created!["Warnings"]!.AsArray().Select(warning => (string)warning!));
        var version = (await host.GetAsync("/services/web"))["Version"]!["Index"]!;
        Assert.Equal(expected, (await host.PostAsync($"/services/web/update?version={version}", spec))!["Warnings"]!.AsArray().Select(warning => (string)warning!));
    }

    [Fact]
    public async Task A_name_that_is_no_text_is_unknown_too()
    {
        await using var host = await SwarmHost.StartAsync();
        var (code, body) = await host.CallAsync("POST", "/networks/create", [.. """{"Name":"net","Driver":"overlay","Attac"""u8, 0xff, .. """able":true}"""u8]);
        Assert.Equal(HttpStatusCode.Created, code);
        Assert.Contains("has no effect", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_constraint_that_no_node_can_meet_is_accepted_with_a_warning()
    {
        await using var host = await SwarmHost.StartAsync();
        var created = await host.PostAsync("/services/create", """{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"a"},"Placement":{"Constraints":["node.role == worker","rack==large"]}}}""", HttpStatusCode.Created);
        Assert.Equal("no node can ever meet the constraint rack==large. Did you mean node.labels.rack==large?", (string?)Assert.Single(created!["Warnings"]!.AsArray()));
    }

    [Theory]
    [InlineData("node.role == manager", null)]
    [InlineData("Node.Platform.OS==linux", null)]
    [InlineData("node.labels.rack!=7", null)]
    [InlineData("engine.labels.storage==ssd", null)]
    [InlineData("rack == large", "node.labels.rack==large")]
    [InlineData("node.label.rack==large", "node.labels.rack==large")]
    [InlineData("node.rack!=large", "node.labels.rack!=large")]
    [InlineData("labels.role==db", "node.labels.role==db")]
    [InlineData("engine.label.gpu==yes", "engine.labels.gpu==yes")]
    [InlineData("hostname==h1", "node.hostname==h1")]
    [InlineData("node.name==h1", "node.hostname==h1")]
    [InlineData("node.platform.architecture==x86_64", "node.platform.arch==x86_64")]
    [InlineData("role==manager", "node.role==manager")]
    [InlineData("node.labels.==x", "node.labels.NAME==x")]
    [InlineData("com.example.zone==a", "node.labels.com.example.zone==a")]
    public void The_likely_key_is_found(string constraint, string? meant) => Assert.Equal(meant, PlacementKeys.Meant(constraint));

    private static void Remove(JsonNode at, string name)
    {
        if (at is JsonArray array)
        {
            foreach (var item in array)
                Remove(item!, name);
        }
        if (at is not JsonObject fields)
            return;
        fields.Remove(name);
        foreach (var (_, value) in fields.ToList())
        {
            if (value is JsonObject or JsonArray)
                Remove(value, name);
        }
    }
}
