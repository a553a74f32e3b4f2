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
        async Task<string> OnAsync(string host, string script) => (await cluster.Hosts.Exec(host, "sh", "-ec", script)).OrFail().Out.Trim();
        // The lab's hosts share one disk.
        foreach (var host in (string[])["h1", "h2", "h3", "h4"])
            await OnAsync(host, $"mkdir -p {cluster.Hosts.Folder}/{host}/srv; mount --bind {cluster.Hosts.Folder}/{host}/srv /srv");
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
}
