using System.Globalization;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A real application, examples/wordpress, through what happens to applications: load, updates, a broken version, lost servers.</summary>
[Trait("Category", "slow")]
[Long(Part.Wordpress)]
public sealed class WordPressTests
{
    private static readonly string[] Names = ["h1", "h2", "h3"];

    [Fact]
    public async Task No_request_fails_in_an_update_and_no_row_is_lost_with_a_server()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        await using var hosts = await Hosts.Up(Names.Length);
        var site = await WordPress.UpAsync(hosts);

        await ItIsScaled(site);
        await ItIsUpdatedUnderLoad(site);
        await ABrokenVersionIsRolledBack(site);
        await ANodeIsDrained(site);
        await ADatabaseServerIsKilled(site);
        await AllDatabaseServersAreKilled(site);
    }

    private static async Task ItIsScaled(WordPress site)
    {
        await site.Docker("service scale -d wordpress_app=4");
        await site.RunsAsync("app", "4/4");
    }

    /// <summary>One task after the other, and the next one only when the new one is healthy.</summary>
    private static async Task ItIsUpdatedUnderLoad(WordPress site)
    {
        await using var visitors = new Visitors(site);
        await site.Docker("service update -d --no-resolve-image --env-add VERSION=2 wordpress_app");
        await site.UpdateEndsAsync("completed");
        await visitors.AnsweredAsync(10_000);
        visitors.AllWereServed("an update");
    }

    private static async Task ABrokenVersionIsRolledBack(WordPress site)
    {
        await using var visitors = new Visitors(site);
        await site.Docker("service update -d --no-resolve-image --env-add 'WORDPRESS_CONFIG_EXTRA=no PHP' wordpress_app");
        await site.UpdateEndsAsync("rollback_completed");
        visitors.AllWereServed("a rollback");
        Assert.Contains("DISALLOW_FILE_MODS", (await site.Docker("service inspect wordpress_app --format '{{.Spec.TaskTemplate.ContainerSpec.Env}}'")).Out, StringComparison.Ordinal);
        await site.RunsAsync("app", "4/4");
    }

    /// <summary>Its database server has no other place to go, and two are enough.</summary>
    private static async Task ANodeIsDrained(WordPress site)
    {
        var node = Names[^1];
        await using var visitors = new Visitors(site, except: node);
        await site.Docker($"node update --availability drain {node}");
        await Eventually.SeeAsync($"{node} to be empty", 200, () => site.ContainersAsync(node, "com.docker.stack.namespace=wordpress"), containers => containers.Length == 0);
        await site.RunsAsync("app", "4/4");
        visitors.AllWereServed("a drained node");

        await site.Docker($"node update --availability active {node}");
        await site.ServersAgreeAsync(Names);
    }

    private static async Task ADatabaseServerIsKilled(WordPress site)
    {
        await using var writer = await site.WriteRowsAsync();
        await writer.AcknowledgedAsync(200);
        await site.KillServersAsync(Names[1]);
        await writer.AcknowledgedAsync(writer.Rows.Count + 200);
        await site.RunsAsync("db", "2/3");
        await site.ServersAgreeAsync(Names);
        await writer.StopAsync();
        await NothingIsLostAsync(site, writer);
    }

    private static async Task AllDatabaseServersAreKilled(WordPress site)
    {
        await using var writer = await site.WriteRowsAsync();
        await writer.AcknowledgedAsync(200);
        await site.KillServersAsync(Names);
        await site.RunsAsync("db", "0/3");
        await site.ServersAgreeAsync(Names);
        await writer.AcknowledgedAsync(writer.Rows.Count + 20);
        await writer.StopAsync();
        await NothingIsLostAsync(site, writer);
        Assert.True(await site.AnswersAsync(Names[0]) || await site.AnswersAsync(Names[1]), "the site does not come back");
    }

    private static async Task NothingIsLostAsync(WordPress site, RowWriter writer)
    {
        foreach (var host in Names)
        {
            var there = (await site.SqlAsync(host, "SELECT id FROM acknowledged")).Lines.Select(id => int.Parse(id, CultureInfo.InvariantCulture));
            Assert.Empty(writer.Rows.Except(there));
        }
        Console.WriteLine($"    measured: {writer.Rows.Count} acknowledged rows, none lost");
    }
}
