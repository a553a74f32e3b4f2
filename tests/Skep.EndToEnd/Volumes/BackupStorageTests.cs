using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>Backups to each kind of storage, and all that can be done with their snapshots.</summary>
[Long(Part.Volumes)]
public sealed class BackupStorageTests
{
    [Fact]
    public async Task S3_sftp_and_a_node_each_give_back_what_they_got()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        using var s3 = await StorageServer.S3Async(cluster);
        using var sftp = await StorageServer.SftpAsync(cluster);
        await cluster.DeployAsync("notes", Projects.Notes("h4", "keep: 1"));
        foreach (var storage in (string[])[s3.Options, sftp.Options, "node:h2"])
        {
            await cluster.EnableBackupsAsync(storage);
            foreach (var version in (string[])["first", storage])
            {
                await cluster.ExecAsync("notes_app", $"echo {version} >/data/note");
                await cluster.VolumeAsync("backup --yes");
            }
            Assert.Single(await cluster.SnapshotsAsync("notes_data"));
            await cluster.ExecAsync("notes_app", "echo later >/data/note");
            await cluster.VolumeAsync("restore notes_data --yes");
            Assert.Equal(storage, await cluster.ExecAsync("notes_app", "cat /data/note"));
        }

        // A storage that does not answer does not replace the one that works.
        await cluster.RefusesAsync("connection refused", $"enable-backups --yes --to rest:http://{cluster.Hosts.Address("h254")}:8001/");
        await cluster.VolumeAsync("verify notes_data");
    }

    [Fact]
    public async Task Append_only_storage_takes_backups_and_keeps_them_all()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        using var server = await StorageServer.AppendOnlyAsync(cluster);
        await cluster.DeployAsync("notes", Projects.Notes("h4", "keep: 1"));
        await cluster.EnableBackupsAsync(server.Options);
        await cluster.ExecAsync("notes_app", "echo one >/data/note");
        await cluster.VolumeAsync("backup --yes");
        await cluster.ExecAsync("notes_app", "echo two >/data/note");
        Assert.Contains("old backups of notes_data were not removed", await cluster.VolumeAsync("backup --yes"), StringComparison.Ordinal);

        var snapshots = await cluster.SnapshotsAsync("notes_data");
        Assert.Equal(2, snapshots.Length);
        await cluster.RefusesAsync("does not allow deleting", $"rm notes_data --snapshot {snapshots[0]} --yes");
        await cluster.VolumeAsync($"restore notes_data --snapshot {snapshots[0]} --yes");
        Assert.Equal("one", await cluster.ExecAsync("notes_app", "cat /data/note"));
    }

    [Fact]
    public async Task A_volume_with_its_own_storage_keeps_its_password_through_other_storages()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        using var s3 = await StorageServer.S3Async(cluster);
        await cluster.DeployAsync("notes", Projects.Notes("h4"));
        await cluster.ExecAsync("notes_app", "echo one >/data/note");
        Assert.Contains("only the cluster has the password",
            await cluster.VolumeAsync($"backup notes_data --yes --to {s3.Options}"), StringComparison.Ordinal);
        var first = Assert.Single(await cluster.SnapshotsAsync("notes_data"));

        await cluster.RefusesAsync("connection refused", $"backup notes_data --yes --to rest:http://{cluster.Hosts.Address("h254")}:8001/");
        Assert.Equal([first], await cluster.SnapshotsAsync("notes_data"));
        await cluster.VolumeAsync("backup notes_data --yes --to node:h2");
        await cluster.VolumeAsync($"rm notes_data --yes --snapshot {Assert.Single(await cluster.SnapshotsAsync("notes_data"))}");
        Assert.Contains("has no backup", (await cluster.TrySkepAsync("why notes_app")).Out, StringComparison.Ordinal);

        await cluster.VolumeAsync($"backup notes_data --yes --to {s3.Options} --key-file {cluster.KeyFile}");
        Assert.Contains(first, await cluster.SnapshotsAsync("notes_data"));
        Assert.Contains("RESTIC_PASSWORD=", await File.ReadAllTextAsync(cluster.KeyFile), StringComparison.Ordinal);

        // A volume without a backup does not block the restore of its service's other one.
        await cluster.DeployAsync("notes", Projects.Notes("h4").Replace("\"data:/data\"", "data:/data, more:/more", StringComparison.Ordinal)
            .Replace("data: {}", "data: {}, more: {}", StringComparison.Ordinal));
        await cluster.ExecAsync("notes_app", "echo two | tee /data/note >/more/note");
        Assert.Contains("notes_more has no backup", await cluster.VolumeAsync("restore notes_data --yes"), StringComparison.Ordinal);
        Assert.Equal("one\ntwo", await cluster.ExecAsync("notes_app", "cat /data/note /more/note"));
    }

    [Fact]
    public async Task A_project_is_restored_from_one_moment_and_the_restore_can_be_undone()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        async Task WriteAsync(string text) => await Task.WhenAll(
            cluster.ExecAsync("shop_db", $"echo {text} >/data/rows"),
            cluster.ExecAsync("shop_web", $"mkdir -p /data/2026 && echo {text} >/data/2026/logo"));
        async Task<string> ReadAsync() =>
            $"{await cluster.ExecAsync("shop_db", "cat /data/rows")} {await cluster.ExecAsync("shop_web", "cat /data/2026/logo")}";

        await cluster.DeployAsync("shop", Projects.Shop());
        await cluster.EnableBackupsAsync("node:h2");
        foreach (var text in (string[])["one", "two"])
        {
            await WriteAsync(text);
            await cluster.VolumeAsync("backup --project shop --yes");
        }
        await WriteAsync("three");
        var first = (await cluster.SnapshotsAsync("shop_uploads"))[0];
        Assert.Equal("one\n", await cluster.VolumeAsync($"fetch shop_uploads 2026/logo --snapshot {first}"));

        await cluster.VolumeAsync($"restore shop_uploads --as copy --snapshot {first} --yes");
        Assert.Equal("one\n", await File.ReadAllTextAsync($"{cluster.DataOf("copy", "h3")}/2026/logo"));
        await cluster.VolumeAsync("rm copy --yes");
        Assert.False(Directory.Exists(cluster.DataOf("copy", "h3")));
        await cluster.RefusesAsync("shop_web uses shop_uploads", "rm shop_uploads --yes");
        Assert.Equal("three three", await ReadAsync());

        await cluster.VolumeAsync($"restore --project shop --snapshot {first} --yes");
        Assert.Equal("one one", await ReadAsync());
        var restored = await cluster.VolumeAsync("restore shop_data --yes");
        Assert.Equal("two one", await ReadAsync());
        await cluster.FollowAdviceAsync(restored, "to restore it:");
        Assert.Equal("one one", await ReadAsync());
        await cluster.FollowAdviceAsync(restored, "to remove it:");

        // A staging copy goes with its volume.
        var staging = cluster.DataOf("skep-volumes_staging-shop_uploads", "h3");
        Assert.True(Directory.Exists(staging));
        await cluster.SkepAsync("down -p shop --yes");
        await cluster.VolumeAsync("rm shop_uploads --yes");
        Assert.False(Directory.Exists(staging));
    }
}
