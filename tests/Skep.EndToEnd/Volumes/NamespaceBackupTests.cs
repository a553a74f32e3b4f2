using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd.Volumes;

[Long(Part.Volumes)]
public sealed class NamespaceBackupTests
{
    [Fact]
    public async Task A_team_asks_for_backups_and_an_admin_restores_them()
    {
        Assert.SkipWhen(VolumeCluster.IsStock, "stock managers have no namespaces");
        await using var cluster = await VolumeCluster.StartAsync();
        var team = SkepdPeer.SocketOn(cluster.Hosts, "h1", "team-a");
        await cluster.SkepAsync("namespace create team-a");
        await cluster.EnableBackupsAsync("node:h2");
        var project = Projects.Notes("h4", "stop: false, before: echo dumped >/data/dump");
        await cluster.DeployAsync("notes", project.Replace("0 0 29 2 *", "* * * * *", StringComparison.Ordinal), team);

        var why = await Eventually.SeeAsync("the team to see its backup", 240, async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(2));
            return (await cluster.TrySkepAsync("why notes_app", socket: team)).Out;
        }, text => text.Contains("was backed up", StringComparison.Ordinal));
        Assert.DoesNotContain("node:h2", why, StringComparison.Ordinal);
        await cluster.DeployAsync("notes", project, team);

        var volume = Assert.Single(
            (await VolumeCluster.DockerOnAsync(cluster.Hosts.EngineSocket("h4"), "volume ls -q --filter name=notes_data")).Split('\n'));
        var dump = $"{cluster.DataOf(volume, "h4")}/dump";
        await File.WriteAllTextAsync(dump, "damaged");
        await cluster.VolumeAsync($"restore {volume} --yes");
        Assert.Equal("dumped\n", await File.ReadAllTextAsync(dump));
    }
}
