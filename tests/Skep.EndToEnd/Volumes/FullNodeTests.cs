using System.Globalization;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

/// <summary>A database reserves most of its node, and another service waits for as much there.</summary>
[Long(Part.Volumes)]
public sealed class FullNodeTests
{
    [Fact]
    public async Task A_backup_a_restore_failed_deployments_and_a_failed_move_leave_the_database_its_room()
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "stock managers hold no room");
        await using var cluster = await VolumeCluster.StartAsync();
        var size = await cluster.DockerAsync("node inspect h4 --format {{.Description.Resources.MemoryBytes}}");
        var most = long.Parse(size, CultureInfo.InvariantCulture) * 6 / 10;
        await SetManagersAsync("pause");
        await cluster.DeployAsync("shop", Project(most));
        await SetManagersAsync("active");
        await cluster.EnableBackupsAsync("node:h2");
        await CreateAsync($"--name batch --reserve-memory {most} --label skep.priority=9");
        await Eventually.SeeAsync("the task that has the room", 30, () => cluster.SkepAsync("why batch"),
            why => why.Contains("shop_db.1 reserves", StringComparison.Ordinal));

        await cluster.VolumeAsync("backup shop_data --yes");
        await cluster.VolumeAsync("restore shop_data --yes");

        var file = $"{cluster.Hosts.Folder}/shop/compose.yaml";
        await File.WriteAllTextAsync(file, Project(most * 3 / 2));
        await CreateAsync($"--name small --reserve-memory {most / 2} --label skep.priority=9");
        Assert.Equal(1, (await cluster.TrySkepAsync($"deploy --yes --timeout 15s -f {file}")).ExitCode);
        Assert.Equal("h4", (await cluster.ContainerAsync("shop_db")).Host);

        await File.WriteAllTextAsync(file, Project(most * 3 / 2, name: "pg"));
        Assert.Equal(1, (await cluster.TrySkepAsync($"deploy --yes --timeout 30s -f {file}")).ExitCode);
        Assert.Equal("h4", (await cluster.ContainerAsync("shop_db")).Host);

        await cluster.RefusesAsync("shop_db is back on h4", "move shop_data h3 --yes");
        Assert.Equal("h4", (await cluster.ContainerAsync("shop_db")).Host);
        Assert.Equal("0/1", await cluster.DockerAsync("service ls --filter name=batch --format {{.Replicas}}"));

        Task CreateAsync(string options) =>
            cluster.DockerAsync($"{Cluster.Create} {options} --constraint node.hostname==h4 box:1 sleep 1d");

        Task SetManagersAsync(string availability) =>
            Task.WhenAll(Enumerable.Range(1, 3).Select(host => cluster.DockerAsync($"node update --availability {availability} h{host}")));
    }

    /// <summary>It runs only on h4.</summary>
    private static string Project(long memory, string name = "db") => $$$"""
        services:
          {{{name}}}:
            image: box:1
            command: sh -c 'echo row >>/data/rows; [ $$NODE = h4 ] && exec sleep 1d'
            environment: { NODE: "{{.Node.Hostname}}" }
            stop_signal: KILL
            volumes: ["data:/data"]
            deploy:
              resources: { reservations: { memory: "{{{memory}}}" } }
        volumes: { data: {} }
        """;
}
