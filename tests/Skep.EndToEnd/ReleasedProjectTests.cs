using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A project that an earlier release has deployed, beside that release's client and leader, and on stock managers.</summary>
public sealed class ReleasedProjectTests
{
    private const string Project = """
        name: old
        services:
          db:
            image: box:1
            command: sh -c 'echo $$V >>/data/versions; trap exit TERM; while :; do sleep 0.2; done'
            environment: { V: "${V}" }
            volumes: ["data:/data"]
            configs: [settings]
            secrets: [password]
            deploy: { update_config: { monitor: 1s }, placement: { constraints: ["${WHERE}"] } }
          migrate: { image: "box:1", command: "true", restart: "no" }
        volumes: { data: {} }
        configs: { settings: { content: "version ${V}" } }
        secrets: { password: { environment: V } }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [Fact]
    [Long(Part.Upgrade2)]
    public Task A_project_of_0_2_is_adopted_unchanged_and_its_records_survive_the_old_client_and_the_return_to_stock() =>
        TestAsync("0.2.0", ["adopt", "deploy", "deploy", "adopt", "rollback"]);

    [Fact]
    [Long(Part.Upgrade3)]
    public Task A_project_of_0_3_is_unchanged_and_shares_its_records_with_the_old_client_and_stock_managers() =>
        TestAsync("0.3.0", ["deploy", "deploy", "deploy", "rollback"]);

    [Fact]
    [Long(Part.Upgrade4)]
    public Task A_project_of_0_4_is_unchanged_and_shares_its_records_with_the_old_client_and_stock_managers() =>
        TestAsync("0.4.0", ["deploy", "deploy", "deploy", "rollback"]);

    /// <param name="actions">The releases that must be recorded. Release 0.2.0 records none, so its work is adopted.</param>
    private static async Task TestAsync(string version, string[] actions)
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        var release = await Release.BuildAsync(version);
        await using var hosts = await Hosts.Up(2);
        try
        {
            await LiveAsync(hosts, release, actions);
        }
        finally
        {
            Cluster.KeepLogs(hosts);
        }
    }

    private static async Task LiveAsync(Hosts hosts, Release release, string[] actions)
    {
        var (manager, worker) = (SkepdPeer.SocketOn(hosts, "h1"), hosts.EngineSocket("h2"));
        var (file, path) = ($"{hosts.Folder}/compose.yaml", await TestPrograms.PathWithComposeAsync());
        await File.WriteAllTextAsync(file, Project);
        async Task<string> DeployAsync(string skep, string version, string where = "node.hostname==h2") => (await Command.Run(
            skep, ["-H", manager, "deploy", "--yes", "-f", file], Limit,
            environment: new Dictionary<string, string> { ["PATH"] = path, ["V"] = version, ["WHERE"] = where })).OrFail().Out;
        async Task<string> SpecsAndTasksAsync() =>
            await DockerAsync(manager, "service inspect --format {{.Version.Index}} old_db old_migrate")
            + await DockerAsync(manager, "service ps -q old_db old_migrate");
        async Task<IEnumerable<string>> ReleasesAsync() =>
            JsonNode.Parse((await SkepTool.Run("-H", manager, "releases", "old", "--json")).Out)!.AsArray()
                .Select(one => $"{one!["action"]}");
        async Task<string> VersionsAsync() => (await DockerAsync(
            worker, "run --rm --network none -v old_data:/data box:1 cat /data/versions")).ReplaceLineEndings(" ").Trim();

        await CreateClusterAsync(hosts, release);
        await DeployAsync(release.Skep, "1");
        var before = await SpecsAndTasksAsync();
        Assert.Contains("nothing to do", await DeployAsync(SkepTool.Program, "1"), StringComparison.Ordinal);
        Assert.Equal(before, await SpecsAndTasksAsync());

        await DeployAsync(SkepTool.Program, "2");
        await DeployAsync(release.Skep, "3");
        await SkepTool.Run("-H", manager, "rollback", "old", "--yes");
        Assert.Equal("1 2 3 2", await VersionsAsync());
        var releases = (await ReleasesAsync()).ToList();
        Assert.Equal(actions, releases.ToArray());

        await hosts.Stop("h1", "skepd");
        await SkepdPeer.StartBeside(hosts, "h1");
        await Cluster.EveryEngineHears(manager, nodes: 2);
        await SkepTool.Run("-H", manager, "return-to-stock");
        manager = hosts.EngineSocket("h1");
        await Cluster.EveryEngineHears(manager, nodes: 2);
        Assert.Equal(releases, await ReleasesAsync());

        await DockerAsync(manager, "stack rm old");
        Assert.Contains("create  old_db  on h2", await DeployAsync(SkepTool.Program, "4", "node.hostname!=none"), StringComparison.Ordinal);
        Assert.Equal("1 2 3 2 4", await VersionsAsync());
    }

    private static async Task CreateClusterAsync(Hosts hosts, Release release)
    {
        var socket = SkepdPeer.SocketOn(hosts, "h1");
        await Task.WhenAll(hosts.StartEngine("h1", release.Engine), hosts.StartEngine("h2", release.Engine));
        await hosts.Start(
            "h1", "skepd", release.Skepd, "-H", socket, "--engine", hosts.EngineSocket("h1"), "--data-dir", $"{hosts.Folder}/h1/skep");
        await Eventually.SeeAsync(
            "skepd", 60, () => Command.Run(Cluster.DockerCli, ["-H", socket, "version"], Limit), result => result.ExitCode == 0);
        await DockerAsync(socket, $"swarm init --advertise-addr {hosts.Address("h1")}");
        var token = (await DockerAsync(socket, "swarm join-token -q worker")).Trim();
        await DockerAsync(hosts.EngineSocket("h2"), $"swarm join --token {token} {hosts.Address("h1")}:2377");
    }

    private static async Task<string> DockerAsync(string socket, string line) =>
        (await Command.Run(Cluster.DockerCli, ["-H", socket, .. Command.Words(line)], Limit)).OrFail().Out;
}
