using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>What a backup, a restore and a restore test do with the volumes and services beside theirs.</summary>
[Long(Part.Volumes)]
public sealed class NeighbourTests
{
    private const string Rarely = "schedule: '0 0 29 2 *'";

    [Fact]
    public async Task A_project_that_reads_a_volume_neither_prunes_nor_rewinds_it()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.DeployAsync("own", Projects.Notes("h4", "keep: all"));
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.DeployAsync("idx", Reader("sleep 1d"));
        await cluster.ExecAsync("own_app", "echo old >/data/note");
        await cluster.ExecAsync("idx_app", "echo old >/index/note");
        await cluster.VolumeAsync("backup -p own --yes");
        await cluster.VolumeAsync("backup -p own --yes");
        var owner = await cluster.ContainerAsync("own_app");

        await cluster.VolumeAsync("backup -p idx --yes");
        await cluster.DeployAsync("idx", Reader("sleep 2d"));
        await cluster.ExecAsync("own_app", "echo new >/data/note");
        await cluster.ExecAsync("idx_app", "echo new >/index/note");
        await cluster.SkepAsync($"rollback idx --with-data --yes --image {cluster.Image}");
        Assert.Equal("old\nnew", await cluster.ExecAsync("idx_app", "cat /index/note /data/note"));
        Assert.Equal(owner, await cluster.ContainerAsync("own_app"));

        await cluster.SkepAsync("down -p own --yes");
        await cluster.VolumeAsync("backup -p idx --yes");
        await cluster.VolumeAsync("backup own_data --yes");
        Assert.Equal(3, (await cluster.SnapshotsAsync("own_data")).Length);
    }

    [Fact]
    public async Task A_restore_test_starts_the_database_on_its_backup_and_a_restore_reads_the_snapshot()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        await cluster.EnableBackupsAsync("node:h2");
        await cluster.DeployAsync("git", Git(hasDump: true));
        var status = await cluster.SkepAsync("status git");
        Assert.Matches("backup +git_db +pending .* skep volume backup git_db", status);
        Assert.Contains("Healthy", status, StringComparison.Ordinal);

        await cluster.ExecAsync("git_db", "echo dumped >/dump/all");
        await cluster.VolumeAsync("backup -p git --yes");
        var dumped = (await cluster.SnapshotsAsync("git_db"))[0];
        // Each start of the database leaves a line in the volume that it runs on.
        var starts = await cluster.ExecAsync("git_db", "cat /data/starts");
        await cluster.VolumeAsync("verify git_repos");
        Assert.Equal(starts, await cluster.ExecAsync("git_db", "cat /data/starts"));

        await File.WriteAllTextAsync($"{cluster.Hosts.Folder}/git/compose.yaml", Git(hasDump: false));
        await cluster.SkepAsync($"deploy --yes --abandon-volume git_dump -f {cluster.Hosts.Folder}/git/compose.yaml");
        await cluster.RefusesAsync("git_dump", $"restore git_db --snapshot {dumped} --yes");
        await cluster.VolumeAsync("backup -p git --yes");
        await cluster.ExecAsync("git_db", "head -c 1000000 /dev/urandom >/data/rows");
        var plan = await cluster.VolumeAsync("restore git_db --dry-run");
        Assert.Contains("far smaller than the present data", plan, StringComparison.Ordinal);
        Assert.DoesNotContain("Excluded folders", plan, StringComparison.Ordinal);
    }

    private static string Reader(string command) => $$"""
        services:
          app:
            image: box:1
            command: [sh, -c, '{{command}}']
            restart: always
            stop_signal: SIGKILL
            volumes: ["index:/index", "data:/data:ro"]
            deploy: { update_config: { monitor: 2s } }
            x-backup: { {{Rarely}}, verify: never, keep: 1 }
        volumes: { index: {}, data: { name: own_data, external: true } }
        """;

    /// <summary>The application exits unless its database answers.</summary>
    private static string Git(bool hasDump) => $$"""
        services:
          db:
            image: box:1
            command: [sh, -c, 'hostname >>/data/starts; exec httpd -f -h /data']
            restart: always
            stop_signal: SIGKILL
            healthcheck: { test: "wget -qO- 127.0.0.1/starts", interval: 1s }
            volumes: ["db:/data"{{(hasDump ? ", \"dump:/dump\"" : "")}}]
            deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==h4] }, update_config: { monitor: 2s } }
            x-backup: { {{Rarely}}, verify: '0 0 29 2 *', stop: false{{(hasDump ? ", exclude: /data" : "")}} }
          app:
            image: box:1
            command:
              - sh
              - -c
              - |
                for i in 1 2 3 4 5; do
                  db=$$(nslookup -type=a db. | awk '/^Address: / { print $$2 }')
                  wget -qO/repos/seen $$db/starts && exec sleep 1d
                  sleep 1
                done
                exit 1
            restart: always
            stop_signal: SIGKILL
            depends_on: { db: { condition: service_healthy } }
            volumes: ["repos:/repos"]
            deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==h3] }, update_config: { monitor: 2s } }
            x-backup: { {{Rarely}}, verify: '0 0 29 2 *', stop: false }
        volumes: { db: {}, dump: {}, repos: {} }
        """;
}
