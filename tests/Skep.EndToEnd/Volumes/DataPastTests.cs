using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>Commands must know what has happened to the data before them, and say which data runs after them.</summary>
[Long(Part.Volumes)]
public sealed class DataPastTests
{
    [Fact]
    public async Task A_finished_job_follows_a_move_without_running_and_an_interrupted_restore_names_its_data()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", WithJob("sleep 1d", "echo ran >>/data/runs", "profiles: [tools]"));
        await cluster.SkepAsync($"deploy --yes --profile tools -f {cluster.Hosts.Folder}/notes/compose.yaml");
        await cluster.VolumeAsync("move notes_data h3 --yes");
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.VolumeAsync("backup --yes");
        Assert.Equal("ran", await cluster.ExecAsync("notes_app", "cat /data/runs"));

        await cluster.ExecAsync("notes_app", "touch /data/later");
        var restore = $"volume restore notes_data --yes --image {cluster.Image}";
        var interrupted = await cluster.InterruptAsync(restore, VolumeCluster.Printed("to restore it"), "INT", delay: 3);
        Assert.NotEqual(0, interrupted.ExitCode);
        Assert.Matches("notes_data now has the restored data of .*, without later writes", interrupted.Err);
        Assert.Equal("runs", await cluster.ExecAsync("notes_app", "ls /data"));
        await cluster.FollowAdviceAsync(interrupted.Err, "To return to the former data:");
        Assert.Equal("later\nruns", await cluster.ExecAsync("notes_app", "ls /data"));
    }

    [Fact]
    public async Task A_rollback_names_the_snapshot_from_before_the_migration_of_a_failed_release()
    {
        const string Migrate = "depends_on: { job: { condition: service_completed_successfully } }";
        static string Release(string command, int schema) =>
            WithJob(command, $"echo {schema} >/data/schema").Replace("restart: always", Migrate, StringComparison.Ordinal);
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Release("sleep 1d", schema: 1));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.VolumeAsync("backup --yes");
        Assert.Equal(1, (await cluster.TryDeployAsync("notes", Release("false", schema: 2))).ExitCode);
        await cluster.VolumeAsync("backup --yes");
        await cluster.DeployAsync("notes", Release("sleep 2d", schema: 2));

        var (rollback, before) = ($"rollback notes --with-data --image {cluster.Image}", (await cluster.SnapshotsAsync("notes_data"))[0]);
        var plan = await cluster.SkepAsync($"{rollback} --dry-run");
        Assert.Matches($"after the migration .*job of release 2.*--snapshot {before[..8]}", plan);
        await cluster.SkepAsync($"{rollback} --snapshot {before} --yes");
        Assert.Equal("1", await cluster.ExecAsync("notes_app", "cat /data/schema"));
    }

    [Fact]
    public async Task A_snapshot_whose_dump_is_no_longer_mounted_fails_its_test_and_returns_with_its_release()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4", "exclude: /data")
            .Replace("\"data:/data\"", "data:/data, dump:/dump", StringComparison.Ordinal)
            .Replace("data: {}", "data: {}, dump: {}", StringComparison.Ordinal));
        await cluster.ExecAsync("notes_app", "echo row | tee /data/table >/dump/table");
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.VolumeAsync("backup --yes");
        var file = $"{cluster.Hosts.Folder}/notes/compose.yaml";
        await File.WriteAllTextAsync(file, Projects.Notes("h4"));
        await cluster.SkepAsync($"deploy --yes -f {file} --abandon-volume notes_dump");

        await cluster.RefusesAsync("Make a new backup", "verify notes_data");
        var rollback = $"rollback notes --with-data --snapshot {(await cluster.SnapshotsAsync("notes_data"))[0][..8]}";
        await cluster.RefusesAsync($"skep {rollback}", "restore notes_data --yes");
        var wrong = await cluster.TrySkepAsync($"{rollback} --to 2 --yes --image {cluster.Image}");
        Assert.Contains("would start without its data", wrong.Err, StringComparison.Ordinal);
        await cluster.SkepAsync($"{rollback} --yes --image {cluster.Image}");
        Assert.Equal("row", await cluster.ExecAsync("notes_app", "cat /dump/table"));
    }

    private static string WithJob(string command, string script, string more = "") =>
        Projects.Notes("h4", command: command).Replace("volumes: { data: {} }", $$"""
              job:
                image: box:1
                command: [sh, -c, '{{script}}']
                volumes: ["data:/data"]
                deploy: { mode: replicated-job }
                {{more}}
            volumes: { data: {} }
            """, StringComparison.Ordinal);
}
