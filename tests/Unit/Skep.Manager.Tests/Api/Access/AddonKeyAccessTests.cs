using System.Net;
using System.Text.Json.Nodes;
using Skep.Routes;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Api.Access;

/// <summary>Who may change or remove the keys and certificates of add-ons.</summary>
public sealed class AddonKeyAccessTests : IAsyncLifetime
{
    private TeamsHost _teams = null!;

    public async ValueTask InitializeAsync() => _teams = await TeamsHost.StartAsync();

    public ValueTask DisposeAsync() => _teams.DisposeAsync();

    [Theory]
    [InlineData("operator", "admin")]
    [InlineData("developer@red", "admin@red")]
    public async Task Only_admins_change_or_remove_keys_and_certificates(string permit, string admin)
    {
        var certificate = new Dictionary<string, string>();
        new KeptCertificate("shop.test", DateTimeOffset.UnixEpoch, DateTimeOffset.MaxValue).Write(certificate);
        string[] paths =
        [
            "/configs/skep-edge_authority", "/configs/skep-edge_account", "/configs/skep-edge_letterbox",
            "/configs/skep-edge_shop.test_1", "/secrets/skep-edge_key", "/configs/skep-images_key",
            "/secrets/skep-backup_shop_data", "/secrets/skep-backup__shop_data",
            "/secrets/skep-volumes_backup-key", "/configs/skep-volumes_key-0a1b2c3d",
        ];
        foreach (var path in paths)
        {
            await CreateAsync(admin, path, path.Contains("shop.test", StringComparison.Ordinal) ? certificate : []);
            Assert.Equal(HttpStatusCode.Forbidden, await UpdateAsync(permit, path, spec => spec["Labels"] = null));
            Assert.Contains("only admins", await _teams.As(permit).RefusedAsync(HttpStatusCode.Forbidden, "DELETE", path));
            Assert.Equal(HttpStatusCode.NoContent, (await _teams.As(admin).CallAsync("DELETE", path)).Code);
        }
    }

    [Theory]
    [InlineData("/configs/skep-edge_order_shop.test_0a1b2c3d")] // skep edge certificate order
    [InlineData("/configs/skep-monitor_prometheus.yml-0a1b2c3d")] // docker stack rm
    [InlineData("/secrets/skep-follow-shop")] // skep deploy --unfollow
    public async Task An_operator_removes_what_holds_no_key_of_an_addon(string path)
    {
        await CreateAsync("admin", path, []);
        Assert.Equal(HttpStatusCode.NoContent, (await _teams.As("operator").CallAsync("DELETE", path)).Code);
    }

    [Theory]
    [InlineData("admin", "skep-edge_control", "skep-edge_authority")]
    [InlineData("admin@red", "skep-edge-red_control", "skep-edge_authority")]
    [InlineData("admin", "skep-edge_control", "skep-edge_letterbox")]
    [InlineData("admin", "skep-edge_control", "skep-edge_account")]
    public async Task The_keys_of_the_proxy_are_in_use_while_its_controller_exists(string admin, string controller, string key)
    {
        await CreateAsync(admin, $"/configs/{key}", []);
        await _teams.As("admin").PostAsync("/services/create", Given.Service(controller), HttpStatusCode.Created);
        var refusal = await _teams.As(admin).RefusedAsync(HttpStatusCode.BadRequest, "DELETE", $"/configs/{key}");
        Assert.Contains($"config '{key}' is in use", refusal);

        await _teams.As("admin").CallAsync("DELETE", $"/services/{controller}");
        Assert.Equal(HttpStatusCode.NoContent, (await _teams.As(admin).CallAsync("DELETE", $"/configs/{key}")).Code);
    }

    [Fact]
    public async Task An_operator_pauses_a_repository_and_changes_nothing_else_of_it()
    {
        const string Path = "/secrets/skep-follow-shop";
        await CreateAsync("admin", Path, new() { ["skep.follow"] = "https://example.test/shop.git" });
        Task<HttpStatusCode> TryAsync(Action<JsonNode> change) => UpdateAsync("operator", Path, change);
        Assert.Equal(HttpStatusCode.OK, await TryAsync(spec => spec["Labels"]!["skep.follow.paused"] = "true"));
        Assert.Equal(HttpStatusCode.OK, await TryAsync(spec => spec["Labels"]!.AsObject().Remove("skep.follow.paused")));
        Assert.Equal(HttpStatusCode.Forbidden, await TryAsync(spec => spec["Labels"]!["skep.follow.every"] = "1"));
        Assert.Equal(HttpStatusCode.Forbidden, await TryAsync(spec => spec["Labels"] = null));
        Assert.Equal(HttpStatusCode.Forbidden, await TryAsync(spec => spec["Data"] = "eQ=="));
    }

    private async Task CreateAsync(string permit, string path, Dictionary<string, string> labels)
    {
        var spec = new JsonObject
        {
            ["Name"] = path.Split('/')[2],
            ["Labels"] = new JsonObject(labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value))),
            ["Data"] = "eA==",
        };
        await _teams.As(permit).PostAsync($"/{path.Split('/')[1]}/create", spec.ToJsonString(), HttpStatusCode.Created);
    }

    private async Task<HttpStatusCode> UpdateAsync(string permit, string path, Action<JsonNode> change)
    {
        var host = _teams.As(permit);
        var found = await host.GetAsync(path);
        change(found["Spec"]!);
        var update = $"{path}/update?version={found["Version"]!["Index"]}";
        return (await host.CallAsync("POST", update, found["Spec"]!.ToJsonString())).Code;
    }
}
