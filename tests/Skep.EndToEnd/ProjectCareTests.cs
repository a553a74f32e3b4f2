using System.Diagnostics;
using System.Net;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>What one line of a Compose file brings, with programs from the cluster's image store: https, and backups.</summary>
[Long(Part.Deployments)]
public sealed class ProjectCareTests(SecondCluster second) : ThirdClusterTest(second), IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-project-");
    private readonly Dictionary<string, string> _environment = [];

    private Hosts Hosts => Cluster.Hosts;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public Task The_first_address_starts_the_edges() => WithStoreAsync(async () =>
    {
        using var authority = new TestAuthority(Hosts.Address("h254"), Hosts.Address("h1")).Prepare();
        await authority.StartAsync();
        foreach (var (name, value) in authority.Trust)
            _environment[name] = value;
        const string Web = """
            command: sh -c 'echo hello >/www/index.html; exec httpd -f -p 8000 -h /www'
            x-ports: ["app.example.test:8000/https"]
            """;
        Assert.Contains("start   skep-edge", await DeployAsync(Web, "--plan", "--authority", authority.Acme), StringComparison.Ordinal);
        Assert.DoesNotContain("skep-edge", (await Cluster.Docker("service ls")).Out, StringComparison.Ordinal);
        var clock = Stopwatch.StartNew();
        await DeployAsync(Web, "--authority", authority.Acme);
        using var client = await authority.ClientAsync(new IPEndPoint(IPAddress.Parse(Hosts.Address("h2")), 0));
        await Eventually.SeeAsync("the page by https", 180, () => EdgeTests.AskAsync(client, "/"), answer => answer == HttpStatusCode.OK);
        Cluster.Measure("from skep deploy to https", clock.Elapsed.TotalSeconds, "s");
        Assert.Contains("nothing to do", await DeployAsync(Web, "--authority", authority.Acme), StringComparison.Ordinal);
    });

    [Fact]
    public Task The_cluster_saves_a_volume_tries_its_restore_and_tells_what_fails() => WithStoreAsync(async () =>
    {
        static string Saved(string backup) => $$"""
            command: sleep 1d
            volumes: ["data:/data"]
            healthcheck: { test: "true", interval: 1s, retries: 1 }
            x-backup: { after: rm /data/dump, check: grep rows /data/dump, {{backup}} }
            """;
        Assert.Contains("skep volume enable-backups", await DeployAsync(Saved("schedule: '* * * * *', before: echo rows >/data/dump")), StringComparison.Ordinal);
        (await SkepAsync("volume", "up", "--to", "node:h1", "--key-file", $"{_folder}/key")).OrFail();
        await WhyAsync("A restore test last passed");
        (await SkepAsync("volume", "down", "--yes")).OrFail();
        await WhyAsync("scheduled backups are not enabled");

        await DeployAsync(Saved("before: echo nothing >/data/dump"));
        (await SkepAsync("volume", "backup", "--yes")).OrFail();
        Assert.Contains("unhealthy", (await SkepAsync("volume", "verify", "--timeout", "40s")).Err, StringComparison.Ordinal);
        await WhyAsync("The restore test of");

        await DeployAsync(Saved("before: 'echo no room >&2; exit 7'"));
        Assert.Equal(1, (await SkepAsync("volume", "backup", "--yes")).ExitCode);
        await WhyAsync("the command 'before' of site_app failed: exit code 7. no room");
        await Cluster.WaitForReplicas("site_app", "1/1");
    });

    private async Task WithStoreAsync(Func<Task> test)
    {
        _environment["PATH"] = await TestPrograms.PathWithComposeAsync();
        (string Host, string Socket)[] sockets = [("h1", Cluster.Peer.Socket(Hosts)), ("h2", Hosts.EngineSocket("h2"))];
        try
        {
            // Each host of the lab has a /run of its own.
            foreach (var (host, socket) in sockets)
                (await Hosts.Exec(host, "ln", "-s", socket["unix://".Length..], "/run/docker.sock")).OrFail();
            (await SkepAsync("image", "up", "--every-node", "--image", await Monitoring.LoadAgentAsync(Hosts))).OrFail();
            await test();
        }
        finally
        {
            await Cluster.TryDocker("stack rm site skep-edge skep-volumes skep-images");
            await Cluster.TryDocker("config rm skep-images_key");
            foreach (var (host, _) in sockets)
                await Hosts.Exec(host, "rm", "/run/docker.sock");
        }
    }

    private async Task WhyAsync(string says) => await Eventually.SeeAsync(says, 400, async () => (await SkepAsync("why", "site_app")).Out, said => said.Contains(says, StringComparison.Ordinal));

    private async Task<string> DeployAsync(string lines, params string[] options)
    {
        await File.WriteAllTextAsync($"{_folder}/compose.yaml", $"name: site\nvolumes: {{ data: {{}} }}\nservices:\n  app:\n    image: box:1\n    stop_signal: SIGKILL\n    {lines.ReplaceLineEndings("\n    ")}\n");
        return (await SkepAsync(["deploy", "--yes", "-f", $"{_folder}/compose.yaml", .. options])).OrFail().Out;
    }

    private Task<CommandResult> SkepAsync(params string[] arguments) => Command.Run(SkepTool.Program, ["-H", Cluster.Peer.Socket(Hosts), .. arguments], TimeSpan.FromMinutes(6), environment: _environment);
}
