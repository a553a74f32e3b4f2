using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>A folder that all hosts see stands for a file server.</summary>
[Long(Part.Volumes)]
public sealed class SharedStorageTests
{
    [Fact]
    public async Task A_writer_on_shared_storage_is_never_doubled_and_loses_no_row()
    {
        await using var cluster = await VolumeCluster.StartAsync();
        var share = Directory.CreateDirectory($"{cluster.Hosts.Folder}/share").FullName;
        await cluster.DeployAsync("rows", Writer(share, "v1"));
        await cluster.DeployAsync("rows", Writer(share, "v2"));
        var backups = Directory.CreateDirectory($"{cluster.Hosts.Folder}/backups").FullName;
        await cluster.VolumeAsync($"backup rows_media --yes --to {backups}");

        var (first, _) = await cluster.ContainerAsync("rows_app");
        await cluster.SkepAsync($"node empty {first} --yes --image {cluster.Image}");
        await Eventually.SeeAsync("a new node", 60, () => cluster.ContainerAsync("rows_app"), container => container.Host != first);
        await cluster.VolumeAsync("backup rows_media --yes");

        // Beside a local volume, whose node is lost.
        await cluster.DockerAsync($"node update --availability active {first}");
        await cluster.DeployAsync("rows", Writer(share, "v3", "\"data:/data\"", "node.hostname==h4"));
        await cluster.VolumeAsync($"backup rows_data --yes --to {backups}");
        await VolumeCluster.DockerOnAsync(cluster.SocketOn("h4"), "swarm leave");
        await cluster.WaitForDownAsync("h4");
        var acknowledged = await File.ReadAllTextAsync($"{share}/rows");
        await cluster.SkepAsync($"node recover h4 --to h2 --yes --replace --image {cluster.Image}");

        var rows = await File.ReadAllLinesAsync($"{share}/rows");
        Assert.StartsWith(acknowledged, string.Join('\n', rows), StringComparison.Ordinal);
        // A second writer would repeat a number.
        Assert.Equal(Enumerable.Range(1, rows.Length).Select(number => $"{number}"), rows.Select(row => row.Split(' ')[0]));

        await cluster.SkepAsync("down -p rows --yes");
        Assert.Contains("rows_data: ", await cluster.VolumeAsync("backup --project rows --yes"), StringComparison.Ordinal);
        // These hosts have no ssh.
        await cluster.SkepAsync("down -p rows --volumes --yes");
        Assert.False(Directory.Exists(cluster.DataOf("rows_data", "h2")));
        Assert.True(File.Exists($"{share}/rows"));
    }

    /// <summary>It counts the rows when it starts, and goes on writing for its whole grace period.</summary>
    private static string Writer(string share, string version, string volume = "", string constraint = "") => $$"""
        x-shared: [media]
        services:
          app:
            image: box:1
            command: [sh, -c, 'n=$$(cat /media/rows | wc -l); while :; do n=$$((n+1)); echo $$n $$HOSTNAME >>/media/rows; sleep 1; done']
            environment: { VERSION: {{version}} }
            restart: always
            stop_grace_period: 3s
            volumes: ["media:/media", {{volume}}]
            deploy: { update_config: { monitor: 1s }, placement: { constraints: [{{constraint}}] } }
        volumes:
          data: {}
          media: { driver_opts: { type: none, o: bind, device: {{share}} } }
        """;
}
