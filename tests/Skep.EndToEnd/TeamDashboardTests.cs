using System.Net;
using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>The page that skepd serves to a team.</summary>
public sealed class TeamDashboardTests : IAsyncDisposable
{
    private readonly LoneSkepd _skepd = new();

    public ValueTask DisposeAsync() => _skepd.DisposeAsync();

    [Fact]
    public async Task Whoever_has_the_token_of_the_file_sees_the_cluster()
    {
        var address = $"127.0.0.1:{TestPort.Take()}";
        var file = Path.Combine(Path.GetDirectoryName(_skepd.DataDirectory)!, "token");
        Assert.Null(await _skepd.StartAsync("--dashboard", address, "--dashboard-token", file));
        await _skepd.InitAsync();

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        using var client = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        Assert.Equal(HttpStatusCode.Forbidden, (await client.GetAsync("/data/overview")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await client.GetAsync($"/?token={(await File.ReadAllTextAsync(file)).Trim()}")).StatusCode);
        var overview = JsonNode.Parse(await client.GetStringAsync("/data/overview"))!;
        Assert.Equal("leader", Assert.Single(overview["Managers"]!.AsArray())!["Role"]!.GetValue<string>());
    }

    [Fact]
    public async Task What_somebody_changes_on_the_page_is_in_the_history_with_his_address()
    {
        var address = $"127.0.0.1:{TestPort.Take()}";
        var file = Path.Combine(Path.GetDirectoryName(_skepd.DataDirectory)!, "token");
        Assert.Null(await _skepd.StartAsync("--dashboard", address, "--dashboard-token", file, "--dashboard-write"));
        await _skepd.InitAsync();
        (await _skepd.CreateServiceAsync("web")).EnsureSuccessStatusCode();

        using var client = new HttpClient { BaseAddress = new Uri($"http://{address}") };
        client.DefaultRequestHeaders.Add("Sec-Fetch-Site", "same-origin");
        (await client.GetAsync($"/?token={(await File.ReadAllTextAsync(file)).Trim()}")).EnsureSuccessStatusCode();
        var id = JsonNode.Parse(await client.GetStringAsync("/data/services"))!["Rows"]![0]!["Id"]!.GetValue<string>();
        var request = new JsonObject { ["Action"] = "scale", ["Id"] = id, ["Replicas"] = 3 };
        request["Version"] = JsonNode.Parse(await (await client.PostAsJsonAsync("/data/plan", request)).Content.ReadAsStringAsync())!["Version"]!.DeepClone();
        (await client.PostAsJsonAsync("/data/change", request)).EnsureSuccessStatusCode();

        Assert.Contains("somebody at 127.0.0.1: update service web: done", await client.GetStringAsync("/data/history"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_quorum_at_risk_stands_on_the_first_screen_with_its_remedy()
    {
        Assert.SkipWhen(Chromium.Path is null, "there is no Chromium: scripts/install-chromium installs it");
        var address = $"127.0.0.1:{TestPort.Take()}";
        var file = Path.Combine(Path.GetDirectoryName(_skepd.DataDirectory)!, "token");
        Assert.Null(await _skepd.StartAsync("--dashboard", address, "--dashboard-token", file));
        await _skepd.InitAsync();
        await using LoneSkepd second = new(), third = new();
        foreach (var other in new[] { second, third })
        {
            Assert.Null(await other.StartAsync());
            await other.JoinAsync(_skepd);
        }
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync(new Uri($"http://{address}/?token={(await File.ReadAllTextAsync(file)).Trim()}"));
        await SeesAsync("All is well.");

        await third.KillAsync();
        await SeesAsync("If one more manager fails, the cluster loses its quorum.",
            "start each unreachable manager", "docker node promote");

        await second.KillAsync();
        await SeesAsync("This manager reaches no leader, so it cannot change the cluster.", "The state of nodes and tasks is unknown.");

        Task SeesAsync(params string[] texts) => Eventually.SeeAsync($"the page to say {string.Join(" and ", texts)}", 60, page.TextAsync, seen => texts.All(text => seen.Contains(text, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_page_that_cannot_be_served_does_not_end_the_manager()
    {
        var file = Path.Combine(Path.GetDirectoryName(_skepd.DataDirectory)!, "token");
        await File.WriteAllTextAsync(file, new string('x', 32));
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead);
        var address = $"127.0.0.1:{TestPort.Take()}";
        Assert.Null(await _skepd.StartAsync("--dashboard", address, "--dashboard-token", file));
        await Eventually.SeeAsync("the reason", 20, () => Task.FromResult(_skepd.Errors), said => said.Contains($"chmod 600 {file}", StringComparison.Ordinal));
        await _skepd.InitAsync();
        using var client = new HttpClient();
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync($"http://{address}/"));
    }
}
