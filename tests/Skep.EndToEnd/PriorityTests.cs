using System.Diagnostics;
using System.Globalization;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>A full cluster of real engines loses a node.</summary>
[Trait("Category", "slow")]
public sealed class PriorityTests
{
    [Fact]
    public async Task The_important_task_of_a_lost_node_evicts_one_that_takes_its_stop_period()
    {
        Assert.SkipWhen(Cluster.WhyUnavailable() is not null, Cluster.WhyUnavailable() ?? "");
        await using var cluster = new Cluster();
        Assert.SkipWhen(Environment.GetEnvironmentVariable("SKEP_PEER") == "dockerd", "stock managers have no priorities");
        await cluster.NeedAsync();
        var nanoCpus = (await cluster.Docker("node inspect h2 --format {{.Description.Resources.NanoCPUs}}")).Out;
        var half = FormattableString.Invariant($"--reserve-cpu {long.Parse(nanoCpus, CultureInfo.InvariantCulture) / 2e9}");
        await cluster.Docker($"{Cluster.Create} --name shop --replicas 2 {half} --label skep.priority=100 box:1 sleep 1d");
        await cluster.WaitForReplicas("shop", "2/2");
        // As process 1, sleep ignores the stop signal.
        await cluster.Docker($"service create -d -q --no-resolve-image --name batch --replicas 2 {half} box:1 sleep 1d");
        await cluster.WaitForReplicas("batch", "2/2");

        await cluster.Hosts.Unplug("h2");
        await cluster.WaitForNode("h2", "Down", seconds: 90);
        var down = Stopwatch.StartNew();
        await Eventually.SeeAsync("two tasks of shop on h1", 90, () => cluster.Containers("h1", "shop"), found => found.Length == 2);
        cluster.Measure("from a node's loss until its important task runs elsewhere", down.Elapsed.TotalSeconds, "s");
        Assert.Empty(await cluster.Containers("h1", "batch"));
        var history = await SkepAsync("history", "batch");
        Assert.Single(history.Lines, line => line.Contains("was evicted on h1: shop has a higher priority", StringComparison.Ordinal));
        Assert.Contains("evicted a task on h1: batch has a lower priority", (await SkepAsync("why", "shop")).Out);

        await cluster.Hosts.Plug("h2");
        await cluster.WaitForReplicas("batch", "2/2", seconds: 120);

        Task<CommandResult> SkepAsync(params string[] words) => SkepTool.Try(["-H", cluster.Peer.Socket(cluster.Hosts), .. words]);
    }
}
