using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A follower that is stopped most of the time, but answers its engines often enough to keep their sessions.</summary>
[Long(Part.Scale)]
public sealed class StallingManagerTests
{
    private const int Engines = 30;
    private const int Tasks = 90;

    [Fact]
    public async Task Its_nodes_are_not_marked_down()
    {
        Assert.SkipWhen(LoneManagers.WhyUnavailable() is not null, LoneManagers.WhyUnavailable() ?? "");
        var cancellation = TestContext.Current.CancellationToken;
        await using var managers = await LoneManagers.UpAsync(3);
        using var agents = new SimulatedAgents(managers.Addresses, await managers.TokenAsync("Worker"), Engines, startLatency: "0.2-0.5");
        await agents.WaitForReportAsync("all engines", TimeSpan.FromMinutes(2), report => (int)report["connected"]! == Engines);
        await managers.CreateServiceAsync("h1", "web", Tasks, cancellation);
        await agents.WaitForReportAsync("all tasks", TimeSpan.FromMinutes(1), report => SimulatedAgents.Tasks(report, "running") == Tasks);
        var leader = (await managers.LeaderAsync())!;
        var follower = managers.Names.First(name => name != leader);
        var states = new HashSet<string>();

        // Longer than the eviction pause for a third of the nodes.
        for (var stall = 0; stall < 16; stall++)
        {
            await managers.FreezeAsync(follower);
            await Task.Delay(TimeSpan.FromSeconds(6), cancellation);
            var nodes = (await managers.GetAsync(leader, "/nodes", cancellation)).AsArray();
            states.UnionWith(nodes.Where(node => node!["ManagerStatus"] is null).Select(node => $"{node!["Status"]!["State"]}"));
            await managers.ThawAsync(follower);
            await Task.Delay(TimeSpan.FromMilliseconds(50), cancellation);
        }

        Assert.Equal(["ready", "unknown"], states.Order(StringComparer.Ordinal));
        Assert.Equal(Tasks, (await managers.GetAsync(leader, "/tasks", cancellation)).AsArray().Count);
    }
}
