using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>x-backup with host folders, by the commands of docs/guides/host-folders.md.</summary>
[Long(Part.Volumes)]
public sealed class HostFolderTests
{
    private const string Volume = "shop_skep-folder.srv.pg";
    private const string Count = "select count(*) from orders";

    private const string Shop = $$"""
        name: shop
        services:
          db:
            image: {{Postgres.Image}}
            stop_signal: SIGINT
            environment: {POSTGRES_PASSWORD: secret}
            healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 60s}
            volumes: ["/srv/pg:/var/lib/postgresql/data"]
            deploy: {placement: {constraints: [node.hostname==h4]} }
            x-backup:
              schedule: "0 0 29 2 *"
              folders: [/srv/pg]
              check: psql -h 127.0.0.1 -U postgres -Atc 'select 1 from orders limit 1' | grep -q 1
          player:
            image: box:1
            command: sleep 1d
            stop_signal: SIGKILL
            volumes: ["/srv/media:/media"]
            deploy: {placement: {constraints: [node.hostname==h2]} }
            x-backup: never
        """;

    [Fact]
    public async Task PostgreSQL_in_a_host_folder_is_backed_up_and_recovered_after_its_node_is_lost()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        Task<string> OnAsync(string host, string script) => RunAsync(cluster, host, script);
        await SeparateDisksAsync(cluster);
        await OnAsync("h2", "mkdir /srv/media");
        await OnAsync("h4", "install -d -m 700 -o 999 -g 999 /srv/pg");
        await cluster.LoadPostgresAsync("h1", "h4");
        await cluster.DeployAsync("shop", Shop);
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.SqlAsync("shop_db", "create table orders as select generate_series(1, 100) as id");
        Assert.Contains("note: shop_player writes to /srv/media", await cluster.SkepAsync("status shop"), StringComparison.Ordinal);

        await OnAsync("h4", "mkdir '/srv/pg/old disk'; mount -t tmpfs tmpfs '/srv/pg/old disk'");
        await cluster.RefusesAsync("/srv/pg/old disk is a mount of its own", $"backup {Volume} --yes");
        await OnAsync("h4", "umount '/srv/pg/old disk'; rmdir '/srv/pg/old disk'");
        await cluster.VolumeAsync("backup --project shop --yes");
        Assert.Single(await cluster.SnapshotsAsync(Volume));
        Assert.Contains("host folder /srv/pg", await cluster.SkepAsync("volume ls"), StringComparison.Ordinal);

        // The check finds the rows in the backup, which the live folder no longer has.
        await cluster.SqlAsync("shop_db", "delete from orders");
        await cluster.VolumeAsync($"verify {Volume}");
        Assert.Equal("0", await cluster.SqlAsync("shop_db", Count));
        Assert.Contains("is kept there", await cluster.VolumeAsync($"restore {Volume} --yes"), StringComparison.Ordinal);
        await cluster.SqlAsync("shop_db", "insert into orders select generate_series(101, 150)");
        await cluster.VolumeAsync($"backup {Volume} --yes");

        await cluster.Hosts.KillEngine("h4");
        await cluster.WaitForDownAsync("h4");
        var recover = $"node recover h4 --to h1 --yes --image {cluster.Image}";
        await OnAsync("h1", "mkdir /srv/other; echo mine >/srv/other/note; ln -s other /srv/pg");
        Assert.Contains("/srv/pg is a symbolic link", (await cluster.TrySkepAsync($"{recover} --replace")).Err, StringComparison.Ordinal);
        await OnAsync("h1", "rm /srv/pg; mv /srv/other /srv/pg");
        Assert.Contains("other data in the folder /srv/pg", (await cluster.TrySkepAsync(recover)).Err, StringComparison.Ordinal);
        Assert.Equal("note\nmine", await OnAsync("h1", "ls -A /srv/pg; cat /srv/pg/note; rm -r /srv/pg"));
        await cluster.SkepAsync(recover);
        Assert.Equal(("h1", "150"), ((await cluster.ContainerAsync("shop_db")).Host, await cluster.SqlAsync("shop_db", Count)));

        // The file still names h4.
        await cluster.SkepAsync("down -p shop --volumes --yes");
        await cluster.RefusesAsync("never deletes host folders", $"rm {Volume} --yes");
        await OnAsync("h1", "test -f /srv/pg/PG_VERSION");
        await cluster.DeployAsync("shop", Shop);
        Assert.Equal("150", await cluster.SqlAsync("shop_db", Count));
    }

    [Fact]
    public async Task A_host_folder_is_saved_on_schedule_and_rolled_back_alone()
    {
        const string Folder = "notes_skep-folder.srv.notes";
        static string Notes(string schedule, int days) => $$"""
            services:
              app:
                image: box:1
                command: sleep {{days}}d
                stop_signal: SIGKILL
                volumes: ["/srv/notes:/notes"]
                deploy: {placement: {constraints: [node.hostname==h4]}, update_config: {monitor: 1s} }
                x-backup: {schedule: "{{schedule}}", verify: never, folders: [/srv/notes]}
              index:
                image: box:1
                command: sleep {{days}}d
                stop_signal: SIGKILL
                volumes: ["index:/index"]
                deploy: {placement: {constraints: [node.hostname==h3]}, update_config: {monitor: 1s} }
                x-backup: {schedule: "0 0 29 2 *", verify: never}
            volumes: {index: {} }
            """;
        await using var cluster = await VolumeCluster.StartAsync();
        await SeparateDisksAsync(cluster);
        await RunAsync(cluster, "h4", "mkdir /srv/notes; echo old >/srv/notes/note");
        await cluster.EnableBackupsAsync("node:h2");
        var due = DateTimeOffset.UtcNow.AddSeconds(100);
        var first = (await cluster.TryDeployAsync("notes", Notes($"{due.Minute} {due.Hour} * * *", days: 1))).OrFail();
        Assert.Contains(FormattableString.Invariant($"{Folder} has no backup yet. The first one is due at {due:yyyy-MM-dd HH:mm} UTC"),
            first.Out, StringComparison.Ordinal);
        await cluster.ExecAsync("notes_index", "echo old >/index/note");
        await cluster.VolumeAsync("backup notes_index --yes");
        await Eventually.SeeAsync("the scheduled backup", 240,
            () => cluster.DockerAsync($"secret inspect skep-backup_{Folder} --format {{{{.Spec.Labels}}}}"),
            labels => labels.Contains("skep.backup.saved", StringComparison.Ordinal));

        await cluster.DeployAsync("notes", Notes("0 0 29 2 *", days: 2));
        await cluster.ExecAsync("notes_app", "echo new >/notes/note");
        await cluster.ExecAsync("notes_index", "echo new >/index/note");
        var engine = cluster.Hosts.EngineSocket("h4");
        await VolumeCluster.DockerOnAsync(engine, "run -d --name editor --network none -v /srv/notes:/notes box:1 sleep 1d");
        await cluster.RefusesAsync("docker stop editor", $"restore {Folder} --yes");
        await VolumeCluster.DockerOnAsync(engine, "rm -f editor");
        await cluster.SkepAsync($"rollback notes --with-data --volume {Folder} --yes --image {cluster.Image}");
        Assert.Equal("old", await cluster.ExecAsync("notes_app", "cat /notes/note"));
        Assert.Equal("new", await cluster.ExecAsync("notes_index", "cat /index/note"));

        // Another directory at the same path, as when another disk is mounted there.
        await RunAsync(cluster, "h4", "mv /srv/notes /srv/former; mkdir /srv/notes; echo mine >/srv/notes/photo");
        await cluster.RefusesAsync("--replace", $"restore {Folder} --yes");
        Assert.Equal("photo", await RunAsync(cluster, "h4", "ls -A /srv/notes"));
        await RunAsync(cluster, "h4", "rm -r /srv/notes; mv /srv/former /srv/notes; mkdir /srv/notes/backups");
        await cluster.RefusesAsync("a restore would replace them", $"backup {Folder} --to /srv/notes/backups --yes");
    }

    [Fact]
    public async Task A_renamed_project_stays_with_the_current_copy_of_its_folder()
    {
        static string Notes(string host) => Projects.Notes(host, "folders: [/srv/notes]")
            .Replace("data:/data", "/srv/notes:/data", StringComparison.Ordinal);
        await using var cluster = await VolumeCluster.StartAsync();
        await SeparateDisksAsync(cluster);
        await RunAsync(cluster, "h3", "mkdir /srv/notes; echo first >/srv/notes/note");
        await cluster.DeployAsync("old", Notes("h3"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.VolumeAsync("backup --project old --yes");
        await cluster.VolumeAsync("restore old_skep-folder.srv.notes --to h4 --yes");
        await cluster.ExecAsync("old_app", "echo second >/data/note");

        const string Refusal = "the current data of /srv/notes is on h4";
        var unlisted = Notes("h3").Replace("folders: [/srv/notes]", "", StringComparison.Ordinal);
        Assert.Contains(Refusal, (await cluster.TryDeployAsync("old", unlisted)).Err, StringComparison.Ordinal);
        await cluster.SkepAsync("down -p old --yes");
        Assert.Contains(Refusal, (await cluster.TryDeployAsync("new", Notes("h3"))).Err, StringComparison.Ordinal);
        await cluster.DeployAsync("new", Notes("h4"));
        await cluster.VolumeAsync("backup --project new --yes");

        await cluster.Hosts.KillEngine("h4");
        await cluster.WaitForDownAsync("h4");
        await cluster.SkepAsync($"node recover h4 --to h1 --yes --image {cluster.Image}");
        Assert.Equal("second", await cluster.ExecAsync("new_app", "cat /data/note"));

        const string Restore = "restore old_skep-folder.srv.notes --to h1 --replace --yes";
        await cluster.RefusesAsync("run skep down for its new name", Restore);
        await cluster.SkepAsync("down -p new --yes");
        await cluster.VolumeAsync(Restore);
        await cluster.DeployAsync("new", Notes("h4"));
        Assert.Equal("first", await cluster.ExecAsync("new_app", "cat /data/note"));
    }

    private static async Task<string> RunAsync(VolumeCluster cluster, string host, string script) =>
        (await cluster.Hosts.Exec(host, "sh", "-ec", script)).OrFail().Out.Trim();

    /// <summary>The lab's hosts share one disk.</summary>
    private static async Task SeparateDisksAsync(VolumeCluster cluster)
    {
        foreach (var host in (string[])["h1", "h2", "h3", "h4"])
            await RunAsync(cluster, host, $"cd {cluster.Hosts.Folder}/{host}; mkdir -p srv; mount --bind srv /srv");
    }
}
