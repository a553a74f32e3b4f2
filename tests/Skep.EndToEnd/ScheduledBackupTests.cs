using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>x-backup, and skep node recover from the backup that it made.</summary>
[Trait("Category", "slow")]
public sealed class ScheduledBackupTests(SecondCluster second) : SecondClusterTest(second), IDisposable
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
        await SkepAsync("volume", "up", "--to", _folder.CreateSubdirectory("storage").FullName,
            "--key-file", $"{_folder}/key", "--image", image, "--docker-socket", Socket["unix://".Length..]);

        await ScheduleOneBackupAsync();
        await Eventually.SeeAsync("the backup and its test restore", 200, () => PollAsync("why", "notes_app"),
            why => why.Contains("A restore test last passed", StringComparison.Ordinal));
        await Eventually.SeeAsync("the scheduler to remove its helpers", 60, () => Cluster.Docker("service ls -q"),
            services => services.Lines.Length == 2);

        await File.WriteAllTextAsync(NoteOn("h2"), "written after the backup");
        await Cluster.Hosts.KillEngine("h2");
        await Cluster.WaitForNode("h2", "Down", 40);
        await SkepAsync("node", "recover", "h2", "--yes", "--image", image);

        var container = Assert.Single(await Cluster.Containers("h1", "notes_app"));
        Assert.Equal("backed up", (await Cluster.Engine("h1", $"exec {container} cat /data/note")).Out);

        var disabled = await SkepTool.Run("-H", Socket, "volume", "disable-backups", "--yes", "--json");
        Assert.Equal(["disable scheduled backups"], SkepTool.Changes(disabled));

        // The next test needs h2, and a cluster without a backup key.
        await Cluster.MakeAnew();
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
