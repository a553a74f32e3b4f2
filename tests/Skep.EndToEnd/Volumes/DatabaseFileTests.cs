using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>
/// Real SQLite in WAL mode. Its application commits rows until it is killed, never makes a checkpoint, and logs each
/// committed row to a folder that all hosts share.
/// </summary>
[Long(Part.Upgrade4)]
public sealed class DatabaseFileTests
{
    private const int NotInstalled = 3;
    private const int Killed = 137;
    private const string Service = "lite_app";
    private const string AsFile = "./app.db:/d/app.db";

    private const string Application = """
        i=0
        {
            echo "pragma journal_mode=wal; pragma wal_autocheckpoint=0; create table if not exists rows(id text primary key);"
            while sleep 0.02; do i=$((i + 1)); echo "insert into rows values('row-$(hostname)-$i'); select 'row-$(hostname)-$i';"; done
        } | sqlite3 -bail -cmd '.timeout 5000' /d/app.db >>/acks/log
        """;

    [Fact]
    public async Task SQLite_in_a_single_file_of_0_4_keeps_every_row_on_its_way_to_a_folder_and_afterwards()
    {
        var release = await Release.BuildAsync("0.4.0");
        await using var cluster = await VolumeCluster.StartAsync();
        var (folder, acks) = await PrepareAsync(cluster);
        var deploy = $"deploy --yes -f {folder}/compose.yaml";
        Task WriteAsync(string mount, int version) => File.WriteAllTextAsync($"{folder}/compose.yaml", Project(mount, version, acks));

        await WriteAsync(AsFile, 1);
        var refused = await cluster.TrySkepAsync(deploy);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("Mount its folder instead", refused.Err, StringComparison.Ordinal);
        await cluster.LoadImageAsync(release.Skep);
        (await cluster.TrySkepAsync(deploy, release.Skep)).OrFail();
        Assert.Contains("nothing to do", await cluster.SkepAsync(deploy), StringComparison.Ordinal);
        await cluster.EnableBackupsAsync("node:h2");
        await HasEveryRowAsync(cluster, acks);

        var first = await cluster.ContainerAsync(Service);
        var other = first.Host == "h3" ? "h4" : "h3";
        await cluster.RefusesAsync("the service was not stopped", "backup lite_app.db --yes");
        await cluster.RefusesAsync("it was not stopped", $"move lite_app.db {other} --yes");
        Assert.Contains("are LOST", await cluster.SkepAsync("restart -p lite --dry-run"), StringComparison.Ordinal);
        foreach (var status in (string[])["status --json", "status lite --json"])
        {
            var report = await cluster.SkepAsync(status);
            Assert.Contains("keeps app.db-wal, app.db-shm in its container. Committed rows", report, StringComparison.Ordinal);
            Assert.Contains("A backup would lose committed rows", report, StringComparison.Ordinal);
        }
        Assert.Equal(first, await cluster.ContainerAsync(Service));

        await WriteAsync("data:/d", 1);
        var output = await cluster.SkepAsync(deploy);
        Assert.Contains("copied /d/app.db from lite_app.db to /d/app.db in lite_data", output, StringComparison.Ordinal);
        await HasEveryRowAsync(cluster, acks);
        Assert.Equal("from the image", await cluster.ExecAsync(Service, "cat /d/readme"));
        Assert.DoesNotContain("single file", await cluster.SkepAsync("status lite"), StringComparison.Ordinal);
        Assert.Equal(1, (await cluster.TrySkepAsync("rollback lite --yes")).ExitCode);

        await cluster.VolumeAsync("backup lite_data --yes");
        await HasEveryRowAsync(cluster, acks);

        await KillAsync(cluster, Service);
        await HasEveryRowAsync(cluster, acks);

        await WriteAsync("data:/d", 2);
        await cluster.SkepAsync(deploy);
        await HasEveryRowAsync(cluster, acks);

        await cluster.VolumeAsync($"move lite_data {other} --yes");
        Assert.Equal(other, (await cluster.ContainerAsync(Service)).Host);
        await HasEveryRowAsync(cluster, acks);
    }

    [Theory]
    [InlineData("frozen")]
    [InlineData("stopped")]
    [InlineData("copied")]
    public async Task A_deployment_that_is_killed_while_it_moves_the_file_loses_no_row(string step)
    {
        var release = await Release.BuildAsync("0.4.0");
        await using var cluster = await VolumeCluster.StartAsync();
        var (folder, acks) = await PrepareAsync(cluster);
        var deploy = $"deploy --yes -f {folder}/compose.yaml";
        await File.WriteAllTextAsync($"{folder}/compose.yaml", Project(AsFile, 1, acks));
        await cluster.LoadImageAsync(release.Skep);
        (await cluster.TrySkepAsync(deploy, release.Skep)).OrFail();
        await HasEveryRowAsync(cluster, acks);

        await File.WriteAllTextAsync($"{folder}/compose.yaml", Project("data:/d", 1, acks));
        var (host, id) = await cluster.ContainerAsync(Service);
        var containers = $"docker -H {cluster.Hosts.EngineSocket(host)} ps -q --filter id={id}";
        var when = step switch
        {
            "frozen" => $"! {containers} --filter status=running | grep -q .",
            "stopped" => $"! {containers} | grep -q .",
            _ => VolumeCluster.Printed("^copied /d/app.db"),
        };
        Assert.Equal(Killed, (await cluster.InterruptAsync(deploy, when, "KILL")).ExitCode);
        await cluster.SkepAsync(deploy);
        await HasEveryRowAsync(cluster, acks);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_crash_long_after_a_killed_first_deployment_is_no_failed_first_start(bool isHostFolder)
    {
        await using var cluster = await VolumeCluster.StartAsync();
        var (folder, acks) = await PrepareAsync(cluster);
        var data = Directory.CreateDirectory($"{cluster.Hosts.Folder}/data").FullName;
        (await Command.Run("chown", ["70:70", data], TimeSpan.FromMinutes(1))).OrFail();
        string Version(int number) => !isHostFolder ? Project("data:/d", number, acks)
            : Project($"{data}:/d", number, acks).Replace("verify: never", $"verify: never, folders: [{data}]", StringComparison.Ordinal);
        await File.WriteAllTextAsync($"{folder}/compose.yaml", Version(1));
        var created = VolumeCluster.Printed($"^created {Service}");
        Assert.Equal(Killed, (await cluster.InterruptAsync($"deploy --yes -f {folder}/compose.yaml", created, "KILL")).ExitCode);
        await HasEveryRowAsync(cluster, acks);
        await Task.Delay(TimeSpan.FromSeconds(15), TestContext.Current.CancellationToken);

        await KillAsync(cluster, Service);
        await cluster.DeployAsync("lite", Version(2));
        await HasEveryRowAsync(cluster, acks);
    }

    private static async Task<(string Folder, string Acks)> PrepareAsync(VolumeCluster cluster)
    {
        var loaded = await Command.Run($"{Hosts.Repository}/tests/Skep.EndToEnd/Lab/sqlite-image",
            [cluster.Hosts.EngineSocket("h3"), cluster.Hosts.EngineSocket("h4")], TimeSpan.FromMinutes(2));
        Assert.SkipWhen(loaded.ExitCode == NotInstalled, loaded.Err);
        loaded.OrFail();
        var (folder, acks) = ($"{cluster.Hosts.Folder}/lite", $"{cluster.Hosts.Folder}/acks");
        (await Command.Run("bash", ["-c", $"mkdir {folder} {acks} && : >{folder}/app.db && chown 70:70 {folder}/app.db {acks}"],
            TimeSpan.FromMinutes(1))).OrFail();
        await File.WriteAllTextAsync($"{folder}/app.sh", Application);
        return (folder, acks);
    }

    private static async Task KillAsync(VolumeCluster cluster, string service)
    {
        var (host, id) = await cluster.ContainerAsync(service);
        await VolumeCluster.DockerOnAsync(cluster.Hosts.EngineSocket(host), $"kill {id}");
    }

    /// <summary>Waits until the running task has committed rows too.</summary>
    private static async Task HasEveryRowAsync(VolumeCluster cluster, string acks)
    {
        var (row, log) = ($"row-{await cluster.ExecAsync(Service, "hostname")}-50\n", "");
        await Eventually.SeeAsync($"the acknowledgement of {row}", 60, async () =>
        {
            log = File.Exists($"{acks}/log") ? await File.ReadAllTextAsync($"{acks}/log") : "";
            return log.Contains(row, StringComparison.Ordinal);
        }, isThere => isThere);
        var stored = await cluster.ExecAsync(
            Service, "sqlite3 -cmd '.timeout 5000' /d/app.db 'pragma integrity_check; select id from rows'");
        Assert.StartsWith("ok\n", stored, StringComparison.Ordinal);
        var acknowledged = log.Split('\n').SkipLast(1).Where(line => line.StartsWith("row-", StringComparison.Ordinal));
        Assert.Empty(acknowledged.Except(stored.Split('\n')));
    }

    private static string Project(string mount, int version, string acks) => $$"""
        x-shared: [{{acks}}]
        services:
          app:
            image: sqlite:lab
            command: sh /app.sh
            restart: always
            stop_grace_period: 2s
            environment: { VERSION: "{{version}}" }
            healthcheck: { test: test -e /d/app.db-wal, interval: 1s }
            volumes: ["{{mount}}", "./app.sh:/app.sh:ro", "{{acks}}:/acks"]
            x-backup: { schedule: "0 0 29 2 *", verify: never }
            deploy: { placement: { constraints: [node.hostname!=h1, node.hostname!=h2] } }
        volumes: { data: {} }
        """;
}
