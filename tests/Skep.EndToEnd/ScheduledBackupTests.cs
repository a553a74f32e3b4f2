using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>x-backup, and skep node recover from the backup that it made.</summary>
[Trait("Category", "slow")]
public sealed class ScheduledBackupTests(SecondCluster second) : ThirdClusterTest(second), IDisposable
{
    private const string Volume = "notes_data";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("skep-backups-");
    private readonly Dictionary<string, string> _environment = [];

    private string Socket => Cluster.Peer.Socket(Cluster.Hosts);

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_volume_is_backed_up_on_schedule_and_recovered_when_its_node_is_lost()
    {
        _environment["PATH"] = await TestPrograms.PathWithComposeAsync();
        var image = await Monitoring.LoadImageAsync(Cluster.Hosts, "volume image");
        await DeployAsync(schedule: "0 0 29 2 *");
        await File.WriteAllTextAsync(NoteOn("h2"), "backed up");
        await Cluster.Docker($"{Create} --name plain --label 'skep.backup=0 0 29 2 *' --constraint node.role==worker "
            + "--mount source=plain,target=/data box:1 sleep 1d");
        await Cluster.WaitForReplicas("plain", "1/1");
        var plain = await Cluster.Containers("h2", "plain");
        await EnableBackupsAsync(image);

        // The label alone pins a service, long before its first backup, and restarts nothing.
        await Eventually.SeeAsync("plain to be pinned", 60, () => Cluster.Docker("service inspect plain --format {{.Spec.TaskTemplate.Placement}}"),
            placement => placement.Out.Contains("node.id==", StringComparison.Ordinal));
        Assert.Equal(plain, await Cluster.Containers("h2", "plain"));
        Assert.Contains("plain  is on h2", await SkepAsync("volume", "forget", "plain", "--yes"), StringComparison.Ordinal);
        // As if stock managers had started it away from its data.
        await Cluster.RecordVolume("plain", "h1");

        await ScheduleOneBackupAsync();
        await Eventually.SeeAsync("the backup and its test restore", 200, () => PollAsync("why", "notes_app"),
            why => why.Contains("A restore test last passed", StringComparison.Ordinal));
        await Eventually.SeeAsync("the report of the wrong node", 60, () => PollAsync("why", "plain"),
            why => why.Contains("plain runs on h2, but its data is on h1", StringComparison.Ordinal));
        await Cluster.Docker("service rm plain");
        await Eventually.SeeAsync("the scheduler to remove its helpers", 60, () => Cluster.Docker("service ls -q"),
            services => services.Lines.Length == 2);

        await File.WriteAllTextAsync(NoteOn("h2"), "written after the backup");
        await Cluster.Hosts.KillEngine("h2");
        await Cluster.WaitForNode("h2", "Down", 40);
        Assert.Contains("power h2 off", await SkepAsync("node", "recover", "h2", "--yes", "--image", image), StringComparison.Ordinal);

        var container = Assert.Single(await Cluster.Containers("h1", "notes_app"));
        Assert.Equal("backed up", (await Cluster.Engine("h1", $"exec {container} cat /data/note")).Out);

        var disabled = await SkepTool.Run("-H", Socket, "volume", "disable-backups", "--yes", "--json");
        Assert.Equal(["disable scheduled backups"], SkepTool.Changes(disabled));

        // The next test needs h2, and a cluster without a backup key.
        await Cluster.MakeAnew();
    }

    /// <summary>A dry run shows the engine's plan, and writes nothing.</summary>
    private async Task EnableBackupsAsync(string image)
    {
        string[] enable = ["volume", "enable-backups", "--image", image];
        string[] first = [.. enable, "--key-file", $"{_folder}/key", "--docker-socket", Socket["unix://".Length..]];
        var before = await ObjectsAsync();
        var plan = await SkepAsync([.. first, "--to", "node:h1", "--dry-run"]);
        Assert.Contains("create  skep-volumes_storage-", plan, StringComparison.Ordinal);
        Assert.Contains("create  skep-volumes_scheduler", plan, StringComparison.Ordinal);
        Assert.Equal(before, await ObjectsAsync());
        Assert.False(File.Exists($"{_folder}/key"));

        await SkepAsync([.. first, "--to", _folder.CreateSubdirectory("storage").FullName]);
        Assert.Contains("skep-volumes is up to date", await SkepAsync([.. enable, "--dry-run"]), StringComparison.Ordinal);
        Assert.Contains("update  skep-volumes_scheduler", await SkepAsync([.. enable, "--to", "/other", "--dry-run"]), StringComparison.Ordinal);

        async Task<string[]> ObjectsAsync() =>
        [
            .. (await Task.WhenAll(((string[])["service", "secret", "config", "network"]).Select(kind => Cluster.Docker($"{kind} ls -q"))))
                .SelectMany(list => list.Lines).Order(),
        ];
    }

    /// <summary>
    /// A schedule of every minute would start more backups while the node fails. A missed time is made up for only
    /// if the scheduler knew the volume before it, so that is awaited first.
    /// </summary>
    private async Task ScheduleOneBackupAsync()
    {
        await Eventually.SeeAsync("the scheduler to record the volume", 60,
            () => Cluster.Docker("secret ls --format {{.Name}}"),
            secrets => secrets.Out.Contains($"skep-backup_{Volume}", StringComparison.Ordinal));
        var next = DateTime.UtcNow.AddMinutes(1);
        await DeployAsync($"{next.Minute} {next.Hour} * * *");
    }

    private async Task DeployAsync(string schedule)
    {
        await File.WriteAllTextAsync($"{_folder}/compose.yaml", $$"""
            name: notes
            services:
              app:
                image: box:1
                command: sleep 1d
                stop_signal: SIGKILL
                healthcheck: { test: "true", interval: 1s }
                volumes: ["data:/data"]
                deploy: { placement: { constraints: ["node.hostname==h2"] } }
                x-backup: { schedule: "{{schedule}}", check: "grep backed /data/note" }
            volumes: { data: {} }
            """);
        await SkepAsync("deploy", "--yes", "-f", $"{_folder}/compose.yaml");
    }

    private string NoteOn(string host) => $"{Cluster.Hosts.Folder}/{host}/data/volumes/{Volume}/_data/note";

    /// <summary>This wait is long, so it leaves the CPU to other tests.</summary>
    private async Task<string> PollAsync(params string[] arguments)
    {
        await Task.Delay(TimeSpan.FromSeconds(1));
        return await SkepAsync(arguments);
    }

    private async Task<string> SkepAsync(params string[] arguments)
    {
        var timeout = TimeSpan.FromMinutes(6);
        var result = await Command.Run(SkepTool.Program, ["-H", Socket, .. arguments], timeout, environment: _environment);
        return result.OrFail().Out;
    }
}
