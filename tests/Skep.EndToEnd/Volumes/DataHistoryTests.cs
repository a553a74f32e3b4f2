using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>The cluster's state, a release or a disk goes back, and the data must not follow unasked.</summary>
[Long(Part.Volumes)]
public sealed class DataHistoryTests
{
    private const string Count = "select count(*) from v1";

    [Fact]
    public async Task A_restored_state_follows_a_moved_database()
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "only Skep managers restore their state");
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.LoadPostgresAsync("h1", "h4");
        await cluster.DeployAsync("shop", Shop(schema: 1));
        await cluster.SkepAsync($"cluster backup {cluster.Hosts.Folder}/state.skep");

        var engine = cluster.Hosts.EngineSocket("h4");
        await VolumeCluster.DockerOnAsync(engine, "run -d --name importer --network none -v shop_data:/data box:1 sleep 1d");
        await cluster.RefusesAsync("docker stop importer", "move shop_data h1 --yes");
        await VolumeCluster.DockerOnAsync(engine, "rm -f importer");
        await cluster.VolumeAsync("move shop_data h1 --yes");
        await cluster.SqlAsync("shop_db", "insert into v1 select generate_series(1, 32)");

        await cluster.RestoreStateAsync($"{cluster.Hosts.Folder}/state.skep");
        await Eventually.SeeAsync("the database on its current copy", 240,
            () => cluster.DockerAsync("service ps shop_db --filter desired-state=running --format {{.Node}}={{.CurrentState}}"),
            task => task.StartsWith("h1=Running", StringComparison.Ordinal));
        Assert.Equal("32", await cluster.SqlAsync("shop_db", Count));
        Assert.Contains("has not changed since", await cluster.VolumeAsync("rm shop_data --node h4 --yes"), StringComparison.Ordinal);
        await cluster.DeployAsync("shop", Shop(schema: 2));
        Assert.Equal("32", await cluster.SqlAsync("shop_db", Count));
    }

    [Fact]
    public async Task A_restore_makes_the_migration_due_and_one_command_undoes_a_major_upgrade()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.LoadPostgresAsync("h4");
        await cluster.DeployAsync("shop", Shop(schema: 1));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.SqlAsync("shop_db", "insert into v1 values (1)");
        await cluster.VolumeAsync("backup shop_data --yes");
        await cluster.DeployAsync("shop", Shop(schema: 2));
        await cluster.SkepAsync("rollback shop --yes");
        Assert.Contains("release 1", await cluster.VolumeAsync("restore shop_data --yes"), StringComparison.Ordinal);
        await cluster.DeployAsync("shop", Shop(schema: 2));
        Assert.Equal("0", await cluster.SqlAsync("shop_db", "select count(*) from v2"));

        await cluster.VolumeAsync("backup shop_data --yes");
        await cluster.ExecAsync("shop_db", "echo 16 >$PGDATA/major");
        await cluster.DeployAsync("shop", Shop(schema: 2, major: 16));
        await cluster.SqlAsync("shop_db", "insert into v1 values (2)");
        Assert.Contains("--with-data", (await cluster.TrySkepAsync("rollback shop --yes")).Err, StringComparison.Ordinal);
        await cluster.RefusesAsync("skep rollback shop --with-data", "restore shop_data --yes");
        var output = await cluster.SkepAsync($"rollback shop --with-data --yes --image {cluster.Image}");
        Assert.Equal(("1", "15"), (await cluster.SqlAsync("shop_db", Count), await cluster.ExecAsync("shop_db", "echo $MAJOR")));
        await cluster.FollowAdviceAsync(output, "the former data and release:");
        Assert.Equal("2", await cluster.SqlAsync("shop_db", Count));
    }

    [Fact]
    public async Task An_interrupted_rollback_names_the_way_back_and_a_colleague_waits_for_a_running_one()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.ExecAsync("notes_app", "echo old >/data/note");
        await cluster.VolumeAsync("backup --yes");
        await cluster.DeployAsync("notes", Projects.Notes("h4", command: "sleep 2d"));
        await cluster.ExecAsync("notes_app", "echo new >/data/note");
        var skep = $"{SkepTool.Program} -H {cluster.Socket}";
        Task<CommandResult> RollBackAsync(string until, string then) => Command.Run("sh", ["-ec", $"""
            cd {cluster.Hosts.Folder}/notes; : >log
            env --default-signal {skep} rollback notes --to 1 --with-data --yes --image {cluster.Image} >log &
            until grep -q '{until}' log; do kill -0 $!; sleep 0.05; done
            {then}
            wait $!
            """], TimeSpan.FromMinutes(10), environment: cluster.Environment);

        var interrupted = await RollBackAsync(until: "starting release", then: "kill -INT $!");
        Assert.NotEqual(0, interrupted.ExitCode);
        Assert.DoesNotContain("service scale", (await cluster.TrySkepAsync("status notes")).Out, StringComparison.Ordinal);
        await cluster.FollowAdviceAsync(interrupted.Err, "the former data and release:");
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));

        (await RollBackAsync(until: "to restore it", then: $"{skep} deploy --yes")).OrFail();
        Assert.Equal("old", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }

    [Fact]
    public async Task A_rollback_and_its_way_back_cover_empty_volumes_and_those_of_removed_services()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        Task<string> RollBackAsync(string flags) => cluster.SkepAsync($"rollback shop --with-data --yes {flags} --image {cluster.Image}");
        async Task<(string, string)> FilesAsync() =>
            (await cluster.ExecAsync("shop_db", "ls /data"), await cluster.ExecAsync("shop_web", "ls /data"));
        await cluster.DeployAsync("shop", Projects.Shop());
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.ExecAsync("shop_db", "touch /data/old");
        await cluster.ExecAsync("shop_web", "touch /data/old");
        await cluster.VolumeAsync("backup --project shop --yes");
        var snapshot = (await cluster.SnapshotsAsync("shop_data"))[^1];
        await cluster.DeployAsync("shop", Projects.Shop().Replace("sleep 1d", "sleep 2d", StringComparison.Ordinal));
        await cluster.ExecAsync("shop_db", "mv /data/old /data/new");
        await cluster.ExecAsync("shop_web", "rm /data/old");
        await cluster.FollowAdviceAsync(await RollBackAsync("--to 1"), "the former data and release:");
        Assert.Equal(("new", ""), await FilesAsync());

        var file = $"{cluster.Hosts.Folder}/shop/compose.yaml";
        await File.WriteAllTextAsync(file, Projects.Notes("h4"));
        await cluster.SkepAsync($"deploy --yes -f {file} --abandon-volume shop_uploads");
        await RollBackAsync($"--snapshot {snapshot}");
        Assert.Equal(("old", "old"), await FilesAsync());

        // Release 5 has no uploads, so they get no kept copy.
        await cluster.ExecAsync("shop_db", "mv /data/old /data/last");
        var output = await RollBackAsync("--to 5 --abandon-volume shop_uploads");
        Assert.Contains("stays as it is",
            await cluster.FollowAdviceAsync(output, "the former data and release:"), StringComparison.Ordinal);
        Assert.Equal(("last", "old"), await FilesAsync());
    }

    [Fact]
    public async Task A_disk_that_went_back_is_reported_when_its_node_returns()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.VolumeAsync("backup --yes");
        var stamp = $"{cluster.DataOf("skep-volumes_generations", "h4")}/notes_data";
        var before = await File.ReadAllBytesAsync(stamp);
        await cluster.ExecAsync("notes_app", "echo new >/data/note");
        await cluster.VolumeAsync("backup --yes");

        await cluster.Hosts.Unplug("h4");
        await cluster.WaitForDownAsync("h4");
        File.Delete($"{cluster.DataOf("notes_data", "h4")}/note");
        await File.WriteAllBytesAsync(stamp, before);
        await cluster.Hosts.Plug("h4");
        await Eventually.SeeAsync("the old copy to be reported", 180,
            () => cluster.TrySkepAsync(VolumeCluster.IsStock ? $"volume confirm --image {cluster.Image}" : "status notes"),
            result => (result.Out + result.Err).Contains("older than its last backup", StringComparison.Ordinal));
        await cluster.RefusesAsync("older than its last backup", "backup notes_data --force --yes");
        await cluster.VolumeAsync("restore notes_data --yes");
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));

        // An import stops the service itself, and docker volume prune leaves its kept copy.
        var folder = Directory.CreateDirectory($"{cluster.Hosts.Folder}/import").FullName;
        await File.WriteAllTextAsync($"{folder}/note", "imported");
        var imported = await cluster.VolumeAsync($"import notes_data {folder} --replace --yes");
        Assert.Equal("imported", await cluster.ExecAsync("notes_app", "cat /data/note"));
        var all = Hosts.DefaultEngine == "system" ? "" : "--filter all=true";
        await VolumeCluster.DockerOnAsync(cluster.Hosts.EngineSocket("h4"), $"volume prune --force {all}");
        await cluster.VolumeAsync("backup --yes");
        await cluster.FollowAdviceAsync(imported, "to restore it:");
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }

    [Fact]
    public async Task No_flag_is_needed_for_an_empty_volume_an_old_copy_or_a_new_start()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4").Replace("data:", "typo:", StringComparison.Ordinal));
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.ExecAsync("notes_app", "echo old >/data/note");
        await cluster.VolumeAsync("move notes_data h3 --yes");
        await cluster.ExecAsync("notes_app", "echo new >/data/note");

        await cluster.SkepAsync("down -p notes --yes");
        await cluster.SkepAsync("volume forget notes_data --yes");
        await cluster.DeployAsync("notes", Projects.Notes(host: null));
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));

        await cluster.EnableBackupsAsync("node:h2");
        await cluster.VolumeAsync("backup --yes");
        await cluster.SkepAsync("down -p notes --yes");
        await cluster.VolumeAsync("rm notes_data --yes");
        var refused = await cluster.TrySkepAsync($"deploy --yes -f {cluster.Hosts.Folder}/notes/compose.yaml");
        await cluster.FollowAdviceAsync(refused.Err, "To start empty:");
        await cluster.DeployAsync("notes", Projects.Notes(host: null, "keep: 1"));
        await cluster.VolumeAsync("backup --yes");
        Assert.Equal(2, (await cluster.SnapshotsAsync("notes_data")).Length);
    }

    /// <param name="major">The lab has one version of PostgreSQL, so the command refuses the data of another.</param>
    private static string Shop(int schema, int major = 15) => $$"""
        x-common: &common
          image: {{Postgres.Image}}
          deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==h4] }, update_config: { monitor: 2s } }
        services:
          db:
            <<: *common
            command: [sh, -c, 'test $$MAJOR = $$(cat $$PGDATA/major || echo 15) && exec /entrypoint postgres']
            environment: { POSTGRES_PASSWORD: secret, MAJOR: {{major}} }
            healthcheck: { test: pg_isready -h 127.0.0.1, interval: 2s }
            volumes: ["data:/var/lib/postgresql/data"]
            x-backup: { schedule: "0 0 29 2 *", verify: never }
          migrate:
            <<: *common
            command: [psql, "postgres://postgres:secret@db", -c, "create table if not exists v{{schema}}(i int)"]
            depends_on: { db: { condition: service_healthy } }
          web:
            <<: *common
            command: [sleep, {{schema}}d]
            stop_signal: SIGKILL
            depends_on: { migrate: { condition: service_completed_successfully } }
        volumes: { data: {} }
        """;
}

public sealed class DataUpgradeTests
{
    [Fact]
    [Long(Part.Upgrade3)]
    public Task Release_0_3_and_this_version_take_turns_with_a_volume() => TakeTurnsAsync("0.3.0");

    [Fact]
    [Long(Part.Upgrade4)]
    public Task Release_0_4_and_this_version_take_turns_with_a_volume() => TakeTurnsAsync("0.4.0");

    private static async Task TakeTurnsAsync(string version)
    {
        var release = await Release.BuildAsync(version);
        await using var cluster = await VolumeCluster.StartAsync();
        var image = await cluster.LoadImageAsync(release.Skep);
        async Task OldAsync(string line) => (await cluster.TrySkepAsync(line, release.Skep)).OrFail();
        var file = $"{Directory.CreateDirectory($"{cluster.Hosts.Folder}/notes").FullName}/compose.yaml";
        await File.WriteAllTextAsync(file, Projects.Notes("h4", "stop: false"));
        await OldAsync($"deploy --yes -f {file}");
        await OldAsync($"volume enable-backups --yes --to node:h2 --key-file {cluster.KeyFile} --image {image}");
        await cluster.ExecAsync("notes_app", "echo old >/data/note");
        await OldAsync($"volume backup --yes --image {image}");

        var container = await cluster.ContainerAsync("notes_app");
        await cluster.SkepAsync($"deploy --yes -f {file}");
        await cluster.VolumeAsync("backup --yes");
        Assert.True(File.Exists($"{cluster.DataOf("skep-volumes_generations", "h4")}/notes_data"));
        Assert.Equal(container, await cluster.ContainerAsync("notes_app"));

        // The scheduler in the restored state is still that of the release.
        await cluster.SkepAsync($"cluster backup {cluster.Hosts.Folder}/state.skep");
        await OldAsync($"volume move notes_data h1 --yes --image {image}");
        await cluster.ExecAsync("notes_app", "echo new >/data/note");
        await cluster.VolumeAsync("backup --yes");
        await cluster.RestoreStateAsync($"{cluster.Hosts.Folder}/state.skep");
        await cluster.SkepAsync($"deploy --yes -f {file}");
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));

        var first = (await cluster.SnapshotsAsync("notes_data"))[0];
        await cluster.SkepAsync($"rollback notes --with-data --snapshot {first} --yes --image {cluster.Image}");
        Assert.Equal("old", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }
}
