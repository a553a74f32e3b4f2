using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>The days for which people have backups: a new cluster, a vanished storage, a host that is lost or has rejoined.</summary>
[Long(Part.Volumes)]
public sealed class BackupIdentityTests
{
    [Fact]
    public async Task A_new_cluster_needs_the_right_key_and_never_pushes_the_good_snapshot_out()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        var storage = Directory.CreateDirectory($"{cluster.Hosts.Folder}/storage").FullName;
        await cluster.DeployAsync("notes", Projects.Notes("h4", "keep: 1"));
        await cluster.DeployAsync("mail", Projects.Notes("h4"));
        // Two colleagues at once still make one key.
        await Task.WhenAll(cluster.EnableBackupsAsync(storage), cluster.EnableBackupsAsync(storage));
        Assert.Single(File.ReadLines(cluster.KeyFile), line => line.StartsWith("SKEP_BACKUP_KEY=", StringComparison.Ordinal));
        // Its first backup of the cluster could go to the empty folder below.
        await cluster.DockerAsync("service scale --detach skep-volumes_scheduler=0");
        await cluster.ExecAsync("notes_app", "echo precious >/data/note");
        await cluster.ExecAsync("mail_app", "echo hello >/data/inbox");
        await cluster.VolumeAsync("backup --yes");
        var good = Assert.Single(await cluster.SnapshotsAsync("notes_data"));

        // As when a share is not mounted.
        var container = await cluster.ContainerAsync("notes_app");
        Directory.Move(storage, $"{storage}.away");
        Directory.CreateDirectory(storage);
        await cluster.RefusesAsync("has vanished", "backup notes_data --yes");
        Assert.Equal(container, await cluster.ContainerAsync("notes_app"));
        Directory.Delete(storage);
        Directory.Move($"{storage}.away", storage);

        await cluster.RebuildAsync();
        await cluster.RefusesAsync("another key", $"enable-backups --yes --to {storage} --key-file {cluster.KeyFile}y");
        await cluster.EnableBackupsAsync(storage);

        await cluster.VolumeAsync("restore mail_data --to h2 --yes");
        await cluster.DeployAsync("mail", Projects.Notes(host: null));
        Assert.Equal("hello", await cluster.ExecAsync("mail_app", "cat /data/inbox"));
        Assert.Contains("another cluster's", await cluster.VolumeAsync("snapshots mail_data"), StringComparison.Ordinal);

        await cluster.DeployAsync("notes", Projects.Notes("h4", "keep: 1"));
        await cluster.ExecAsync("notes_app", "echo initialized >/data/note");
        await cluster.RefusesAsync("restore first", "backup notes_data --yes");
        await cluster.VolumeAsync("backup notes_data --force --yes");
        await cluster.VolumeAsync("backup notes_data --yes");
        await cluster.VolumeAsync($"restore notes_data --snapshot {good} --yes");
        Assert.Equal("precious", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }

    [Fact]
    public async Task A_host_that_rejoins_keeps_its_data_and_a_lost_one_is_restored()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.ExecAsync("notes_app", "echo old >/data/note");
        await cluster.VolumeAsync("backup --yes");
        await cluster.ExecAsync("notes_app", "echo new >/data/note");

        await cluster.RejoinWorkerAsync();
        Assert.Contains("has rejoined", await cluster.SkepAsync($"node recover h4 --yes --image {cluster.Image}"), StringComparison.Ordinal);
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));
        await cluster.VolumeAsync("backup --yes");

        await cluster.Hosts.KillEngine("h4");
        await Eventually.SeeAsync("h4 to be down", 90, () => cluster.DockerAsync("node ls --format {{.Hostname}}={{.Status}}"),
            nodes => !nodes.Contains("h4=Ready", StringComparison.Ordinal));
        await cluster.SkepAsync($"node recover h4 --yes --image {cluster.Image}");
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }

    [Fact]
    public async Task Backups_of_the_last_release_are_restored_and_continued()
    {
        var release = await Release.BuildAsync();
        var restic = await Monitoring.ProgramAsync("restic", "restic");
        await using var cluster = await VolumeCluster.StartAsync();
        // That release sends the restic of the operator's machine to the nodes.
        cluster.Environment["PATH"] = $"{Path.GetDirectoryName(restic)}:{cluster.Environment["PATH"]}";
        async Task OldAsync(string line) => (await cluster.TrySkepAsync(line, release.Skep)).OrFail();
        var image = await cluster.LoadImageAsync(release.Skep);

        var file = $"{Directory.CreateDirectory($"{cluster.Hosts.Folder}/notes").FullName}/compose.yaml";
        await File.WriteAllTextAsync(file, Projects.Notes("h4", "keep: 2"));
        await OldAsync($"deploy --yes -f {file}");
        await OldAsync($"volume up --yes --to node:h2 --key-file {cluster.KeyFile} --image {image}");
        await cluster.ExecAsync("notes_app", "echo old >/data/note");
        await OldAsync($"volume backup --yes --image {image}");

        // The scheduler and the storage are still those of the release.
        await cluster.ExecAsync("notes_app", "echo new >/data/note");
        await cluster.VolumeAsync("backup --yes");
        var snapshots = await cluster.SnapshotsAsync("notes_data");
        Assert.Equal(2, snapshots.Length);
        Assert.True(File.Exists($"{cluster.DataOf("skep-volumes_generations", "h4")}/notes_data"));
        await cluster.VolumeAsync($"restore notes_data --snapshot {snapshots[0]} --yes");
        Assert.Equal("old", await cluster.ExecAsync("notes_app", "cat /data/note"));

        await cluster.VolumeAsync("enable-backups --yes");
        await cluster.VolumeAsync($"restore notes_data --snapshot {snapshots[1]} --yes");
        Assert.Equal("new", await cluster.ExecAsync("notes_app", "cat /data/note"));
        await cluster.VolumeAsync("backup --yes");
        Assert.Contains(snapshots[1], await cluster.SnapshotsAsync("notes_data"));
    }
}
