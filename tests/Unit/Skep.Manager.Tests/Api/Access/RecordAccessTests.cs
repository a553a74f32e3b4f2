using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Skep.Client;
using Skep.Docker;
using Skep.Docker.Access;
using Skep.Planning.Releases;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;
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
        await CreateAsync(host, "shop.project.lease", []);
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

    [Theory]
    [InlineData("operator")]
    [InlineData("developer@red")]
    public async Task Below_admin_a_record_is_removed_only_under_its_lease(string permit)
    {
        var host = _teams.As(permit);
        var (release, volume) = (new Release("shop", 1), new VolumeRecord("shop_data", "id", "node", "alpha"));
        await CreateAsync(host, release.ConfigName, release.ToLabels());
        await CreateAsync(host, volume.ConfigName, volume.ToLabels());
        Task<string> RefusalAsync(string name) => host.RefusedAsync(HttpStatusCode.Forbidden, "DELETE", $"/configs/{name}");
        Assert.Contains("--keep-releases", await RefusalAsync(release.ConfigName));

        // These are the calls of a deployment that prunes, and of skep volume forget.
        var cancellation = TestContext.Current.CancellationToken;
        using var api = DockerApi.Connect($"unix://{host.SocketPath}", permit: Permit.Parse(permit));
        await using var leases = new Leases(new(api, TimeProvider.System, new LineProgress(_ => { })), "test");
        await leases.LockProjectAsync("shop", TimeSpan.Zero, cancellation);
        await api.DeleteAsync($"/configs/{release.ConfigName}", cancellation);
        Assert.Contains("skep volume forget shop_data", await RefusalAsync(volume.ConfigName));
        await leases.LockVolumesAsync([volume.Volume], TimeSpan.Zero, cancellation);
        await new VolumeRecordStore(api).WriteAsync(volume.Volume, record: null, cancellation);
        Assert.Empty(await ListAsync(host, RecordLabels.Volume));
    }

    [Theory]
    [InlineData("admin")]
    [InlineData("developer@red")]
    public async Task The_leases_of_a_killed_command_expire_together(string permit)
    {
        var (clock, cancellation) = (new FakeTimeProvider(), TestContext.Current.CancellationToken);
        using var api = DockerApi.Connect($"unix://{_teams.As(permit).SocketPath}", permit: Permit.Parse(permit));
        var context = new DeployContext(api, clock, new LineProgress(_ => { }));
        async Task LockAsync(Leases leases)
        {
            await leases.LockProjectAsync("shop", TimeSpan.FromHours(1), cancellation);
            await leases.LockVolumesAsync(["shop_a", "shop_b"], TimeSpan.FromHours(1), cancellation);
        }
        await using var killed = new Leases(context, "killed");
        await LockAsync(killed);

        var waits = new Waits();
        await using var next = new Leases(context with { Progress = waits }, "next");
        var locking = LockAsync(next);
        // The clock stands still until it has seen all leases, however slow the manager is.
        while (await Task.WhenAny(locking, Task.Delay(50, cancellation)) != locking)
            clock.Advance(TimeSpan.FromSeconds(waits.Count > 0 ? 2 : 0));
        await locking;
        Assert.EndsWith("project shop", Assert.Single(waits), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_admin_who_moves_the_volume_of_a_namespace_changes_its_own_record()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var red = DockerApi.Connect($"unix://{_teams.As("developer@red").SocketPath}", permit: Permit.Parse("developer@red"));
        using var admin = DockerApi.Connect($"unix://{_teams.As("admin").SocketPath}", permit: Permit.Parse("admin"));
        await new VolumeRecordStore(red).WriteAsync("data", new("data", "id", "n1", "alpha") { Generation = 7 }, cancellation);

        var seen = (await new VolumeRecordStore(admin).ReadAllAsync(cancellation))["ns.red.data"];
        await new VolumeRecordStore(admin).WriteAsync(seen.Volume, seen with { NodeId = "n2", Hostname = "beta" }, cancellation);
        Assert.Equal(
            [new("data", "id", "n2", "beta") { Generation = 7 }], (await new VolumeRecordStore(red).ReadAllAsync(cancellation)).Values);
        Assert.Single(await ListAsync(_teams.As("admin"), RecordLabels.Volume));
    }

    [Fact]
    public async Task An_operator_removes_no_record_of_an_addon()
    {
        var release = new Release("skep-edge", 1);
        await CreateAsync(_teams.As("admin"), release.ConfigName, release.ToLabels());
        await CreateAsync(_teams.As("admin"), "skep-edge.project.lease", new() { [RecordLabels.Kind] = RecordLabels.Lease });
        foreach (var name in (string[])[release.ConfigName, "skep-edge.project.lease"])
            await _teams.As("operator").RefusedAsync(HttpStatusCode.Forbidden, "DELETE", $"/configs/{name}");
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

    private static async Task CreateAsync(SwarmHost host, string name, Dictionary<string, string> labels)
    {
        var json = new JsonObject(labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value)));
        var spec = new JsonObject { ["Name"] = name, ["Labels"] = json, ["Data"] = "eA==" };
        await host.PostAsync("/configs/create", spec.ToJsonString(), HttpStatusCode.Created);
    }

    private static async Task<JsonArray> ListAsync(SwarmHost host, string kind) =>
        (await host.GetAsync($$"""/configs?filters={"label":["{{RecordLabels.Kind}}={{kind}}"]}""")).AsArray();

    private static string Spec(string kind, string note) => new JsonObject
    {
        ["Name"] = RecordLabels.NameOf("shop", kind),
        ["Labels"] = new JsonObject { [RecordLabels.Kind] = kind, [RecordLabels.Project] = "shop", [$"{RecordLabels.Prefix}note"] = note },
        ["Data"] = "eA==",
    }.ToJsonString();

    private sealed class Waits : HashSet<string>, IDeployProgress
    {
        public void Planned(Skep.Planning.DeployPlan plan)
        {
        }

        public void Report(string line) => Add(line);

        public void Waiting(string line) => Add(line);
    }
}
