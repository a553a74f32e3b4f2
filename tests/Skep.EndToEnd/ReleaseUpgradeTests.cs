using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Three managers of an earlier release, and a real engine as their worker, are upgraded to this build one by one.</summary>
public sealed class ReleaseUpgradeTests
{
    private const string Worker = "h4";

    private static readonly string[] Managers = ["h1", "h2", "h3"];

    [Fact]
    [Long(Part.Upgrade2)]
    public Task A_rolling_upgrade_from_0_2_keeps_containers_secrets_schedules_and_every_write() =>
        TestAsync("0.2.0", UpgradeAsync);

    [Fact]
    [Long(Part.Upgrade3)]
    public Task A_rolling_upgrade_from_0_3_keeps_containers_secrets_schedules_and_every_write() =>
        TestAsync("0.3.0", UpgradeAsync);

    [Fact]
    [Long(Part.Upgrade3)]
    public Task An_upgrade_from_0_3_can_be_rolled_back_until_the_first_join_token() => TestAsync("0.3.0", RollBackAsync);

    [Fact]
    [Long(Part.Upgrade4)]
    public Task A_rolling_upgrade_from_0_4_keeps_containers_secrets_schedules_and_every_write() =>
        TestAsync("0.4.0", UpgradeAsync);

    [Fact]
    [Long(Part.Upgrade4)]
    public Task An_upgrade_from_0_4_can_be_rolled_back_with_its_join_tokens() => TestAsync("0.4.0", RollBackWithTokensAsync);

    private static async Task TestAsync(string version, Func<Hosts, Release, Task> test)
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        var release = await Release.BuildAsync(version);
        await using var hosts = await Hosts.Up(4);
        try
        {
            await test(hosts, release);
        }
        finally
        {
            Cluster.KeepLogs(hosts);
        }
    }

    private static async Task UpgradeAsync(Hosts hosts, Release release)
    {
        await CreateClusterAsync(hosts, release);
        await DockerAsync(hosts, "h1", "secret create password -", input: "sesame");
        await DockerAsync(hosts, "h1", $"{Cluster.Create} --name web --secret password box:1 sleep 1d");
        await DockerAsync(hosts, "h1", $"{Cluster.Create} --name report --mode replicated-job --label 'skep.schedule=@every 3s' box:1 true");
        var container = Assert.Single(await WaitForContainersAsync(hosts, 1));

        var written = new List<string>();
        foreach (var upgraded in Managers)
        {
            Assert.Equal(release.Version, await VersionAsync(hosts, upgraded));
            await ReplaceAsync(hosts, upgraded, SkepdPeer.Program);
            Assert.NotEqual(release.Version, await VersionAsync(hosts, upgraded));

            // Managers of both versions take writes, and each sees those of the others.
            foreach (var manager in Managers)
            {
                written.Add($"after-{upgraded}-on-{manager}");
                await DockerAsync(hosts, manager, $"config create {written[^1]} -", input: "x");
                Assert.Equal(written, (await DockerAsync(hosts, manager, "config ls --format {{.Name}}")).Lines.Order());
            }
            var runs = await RunsAsync(hosts);
            await Eventually.SeeAsync("the next scheduled run", 60, () => RunsAsync(hosts), now => now > runs);
        }

        // A new task gets the secret that the release stored, and the old task was never restarted.
        await DockerAsync(hosts, "h1", "service scale --detach web=2");
        var containers = await WaitForContainersAsync(hosts, 2);
        Assert.Contains(container, containers);
        string[] read = ["-H", hosts.EngineSocket(Worker), "exec", containers.Single(id => id != container), "cat", "/run/secrets/password"];
        Assert.Equal("sesame", (await RunAsync(Cluster.DockerCli, read)).Out);

        // Operators may upgrade their own skep later.
        Assert.Contains("Its next run is at", (await RunAsync(release.Skep, ["-H", SkepdPeer.SocketOn(hosts, "h1"), "why", "report"])).Out, StringComparison.Ordinal);
    }

    private static async Task RollBackAsync(Hosts hosts, Release release)
    {
        string[] create = ["-H", SkepdPeer.SocketOn(hosts, "h1"), "node", "token", "create", "ann", "--untrusted"];
        await CreateClusterAsync(hosts, release);
        foreach (var manager in Managers)
            await ReplaceAsync(hosts, manager, SkepdPeer.Program);
        await DockerAsync(hosts, "h1", $"{Cluster.Create} --name web box:1 sleep 1d");

        await ReplaceAsync(hosts, "h3", release.Skepd);
        await DockerAsync(hosts, "h3", "service inspect web");
        await SkepTool.Refuses("upgrade", create);

        await ReplaceAsync(hosts, "h3", SkepdPeer.Program);
        await Eventually.SeeAsync("the first token", 30, () => SkepTool.Try(create), result => result.ExitCode == 0);
        Assert.Equal("ann", $"{Assert.Single(await EngineHttp.ListAsync(SkepdPeer.SocketOn(hosts, "h3"), "/skep/tokens"))?["ID"]}");
    }

    private static async Task RollBackWithTokensAsync(Hosts hosts, Release release)
    {
        var socket = SkepdPeer.SocketOn(hosts, "h1");
        await CreateClusterAsync(hosts, release);
        await RunAsync(release.Skep, ["-H", socket, "node", "token", "create", "ann", "--untrusted"]);
        foreach (var manager in Managers)
            await ReplaceAsync(hosts, manager, SkepdPeer.Program);
        await SkepTool.Run("-H", socket, "node", "token", "create", "bob", "--untrusted");
        await DockerAsync(hosts, "h1", $"{Cluster.Create} --name web box:1 sleep 1d");
        var containers = await WaitForContainersAsync(hosts, 1);

        foreach (var manager in Managers)
            await ReplaceAsync(hosts, manager, release.Skepd);
        Assert.Equal(["ann", "bob"], (await EngineHttp.ListAsync(socket, "/skep/tokens")).Select(token => $"{token?["ID"]}").Order());
        await DockerAsync(hosts, "h1", "service scale --detach web=2");
        Assert.Contains(containers[0], await WaitForContainersAsync(hosts, 2));
    }

    private static async Task ReplaceAsync(Hosts hosts, string host, string skepd)
    {
        await hosts.Stop(host, "skepd");
        await StartAsync(hosts, host, skepd);
        await WaitForManagersAsync(hosts);
    }

    private static async Task CreateClusterAsync(Hosts hosts, Release release)
    {
        var managers = Managers.Select(manager => StartAsync(hosts, manager, release.Skepd));
        await Task.WhenAll(managers.Append(hosts.StartEngine(Worker, release.Engine)));
        await DockerAsync(hosts, "h1", $"swarm init --advertise-addr {hosts.Address("h1")}");
        foreach (var manager in Managers.Skip(1))
            await DockerAsync(hosts, manager, await JoinAsync(manager, "manager"));
        await RunAsync(Cluster.DockerCli, ["-H", hosts.EngineSocket(Worker), .. Command.Words(await JoinAsync(Worker, "worker"))]);
        await WaitForManagersAsync(hosts);

        async Task<string> JoinAsync(string host, string role)
        {
            var token = (await DockerAsync(hosts, "h1", $"swarm join-token -q {role}")).Out.Trim();
            return $"swarm join --advertise-addr {hosts.Address(host)} --token {token} {hosts.Address("h1")}:2377";
        }
    }

    private static async Task StartAsync(Hosts hosts, string host, string skepd)
    {
        var socket = SkepdPeer.SocketOn(hosts, host);
        await hosts.Start(host, "skepd", skepd, "-H", socket, "--engine", "none", "--data-dir", $"{hosts.Folder}/{host}/skep");
        await Eventually.SeeAsync($"skepd on {host}", 60, () => TryDockerAsync(hosts, host, "version"), result => result.ExitCode == 0);
    }

    private static async Task WaitForManagersAsync(Hosts hosts)
    {
        foreach (var manager in Managers)
        {
            await Eventually.SeeAsync(
                $"{manager} to see a leader and two reachable managers",
                60,
                async () => string.Join(' ', (await TryDockerAsync(hosts, manager, "node ls --format {{.ManagerStatus}}")).Lines.Order()),
                statuses => statuses == "Leader Reachable Reachable");
        }
    }

    private static Task<string[]> WaitForContainersAsync(Hosts hosts, int count) => Eventually.SeeAsync(
        $"{count} containers of web",
        90,
        () => EngineHttp.ContainersAsync(hosts.EngineSocket(Worker), "com.docker.swarm.service.name=web"),
        ids => ids.Length == count);

    private static async Task<long> RunsAsync(Hosts hosts) =>
        (await GetAsync(hosts, "h1", "/services/report"))["JobStatus"]?["JobIteration"]?["Index"]?.GetValue<long>() ?? 0;

    private static async Task<string> VersionAsync(Hosts hosts, string host)
    {
        var components = (await GetAsync(hosts, host, "/version"))["Components"]?.AsArray() ?? [];
        return $"{Assert.Single(components, component => $"{component?["Name"]}" == "Skep")?["Version"]}";
    }

    private static async Task<JsonNode> GetAsync(Hosts hosts, string host, string path)
    {
        using var client = EngineHttp.Client(SkepdPeer.SocketOn(hosts, host));
        return Assert.IsType<JsonObject>(JsonNode.Parse(await client.GetStringAsync($"/v1.41{path}")));
    }

    private static async Task<CommandResult> DockerAsync(Hosts hosts, string host, string line, string? input = null) =>
        (await TryDockerAsync(hosts, host, line, input)).OrFail();

    private static Task<CommandResult> TryDockerAsync(Hosts hosts, string host, string line, string? input = null) =>
        Command.Run(Cluster.DockerCli, ["-H", SkepdPeer.SocketOn(hosts, host), .. Command.Words(line)], TimeSpan.FromMinutes(1), input);

    private static async Task<CommandResult> RunAsync(string program, string[] arguments) =>
        (await Command.Run(program, arguments, TimeSpan.FromMinutes(1))).OrFail();
}
