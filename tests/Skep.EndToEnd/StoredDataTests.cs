using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>What earlier versions have stored opens in this one, whole.</summary>
public sealed class StoredDataTests : IAsyncDisposable
{
    private const int StoredPort = 23991;

    private readonly LoneSkepd _skepd = new();

    public static TheoryData<string> Versions => [.. Directory.EnumerateDirectories($"{Hosts.Repository}/tests/Skep.EndToEnd/Stored").Select(folder => Path.GetFileName(folder))];

    public ValueTask DisposeAsync() => _skepd.DisposeAsync();

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_data_directory(string version)
    {
        (await Command.Run("cp", ["-r", $"{Stored(version)}/data", _skepd.DataDirectory], TimeSpan.FromSeconds(10))).OrFail();
        var membership = Path.Combine(_skepd.DataDirectory, "swarm.json");
        await File.WriteAllTextAsync(membership, (await File.ReadAllTextAsync(membership)).Replace($":{StoredPort}", $":{_skepd.ClusterPort}", StringComparison.Ordinal));
        Assert.Null(await _skepd.StartAsync());
        Assert.Equal(["late", "service1", "service2", "service3"], await _skepd.ServicesAsync());
        await EverythingIsThere(version);
        // It takes changes, and has them after the next start.
        (await _skepd.CreateServiceAsync("new")).EnsureSuccessStatusCode();
        Assert.Equal(0, await _skepd.StopAsync());
        Assert.Null(await _skepd.StartAsync());
        Assert.Contains("new", await _skepd.ServicesAsync());
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_backup(string version)
    {
        await SkepTool.Run("restore", $"{Stored(version)}/cluster.skep", "--data-dir", _skepd.DataDirectory, "--advertise-addr", _skepd.Address, "--listen-addr", _skepd.Address);
        Assert.Null(await _skepd.StartAsync());
        Assert.Equal(["service1", "service2", "service3"], await _skepd.ServicesAsync());
        await EverythingIsThere(version);
    }

    private static string Stored(string version) => $"{Hosts.Repository}/tests/Skep.EndToEnd/Stored/{version}";

    private async Task EverythingIsThere(string version)
    {
        // The snapshot has the first token, and the log the second.
        string[] tokens = version == "0.1.0" ? [] : ["ann", "bob"];
        Assert.Equal(tokens, (await Get("/skep/tokens")).AsArray().Select(token => $"{token?["ID"]}").Order());
        Assert.Equal("backend", await NameOf("/networks/backend"));
        Assert.Equal("password", await NameOf("/secrets/password"));
        Assert.Equal("settings", await NameOf("/configs/settings"));
        var service = await Get("/services/service1");
        Assert.Equal("30", service["Spec"]!["Labels"]!["n"]!.GetValue<string>());
        Assert.Equal(["A=1", "B=2"], service["Spec"]!["TaskTemplate"]!["ContainerSpec"]!["Env"]!.AsArray().Select(variable => variable!.GetValue<string>()));
    }

    private async Task<string> NameOf(string path) => await Get(path) is var value && value["Name"] is { } name ? name.GetValue<string>() : value["Spec"]!["Name"]!.GetValue<string>();

    private async Task<JsonNode> Get(string path) => JsonNode.Parse(await _skepd.Client.GetStringAsync(path))!;
}
