using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep apply --watch with a simulated provider.</summary>
[Trait("Category", "slow")]
public sealed class NodesByLoadTests
{
    [Fact]
    public async Task Machines_come_for_waiting_tasks_up_to_the_cost_and_go_when_they_are_empty()
    {
        await using var cloud = await SimulatedCloud.UpAsync(hosts: 0);
        await File.WriteAllTextAsync(cloud.File, "name: shop\nrebalance: true\nmax-cost: 3.5\nmanagers: {driver: digitalocean, count: 1, availability: drain}\nworkers: {driver: digitalocean, count: 1, max: 9, cost: 1, idle: 15s}\n");
        Assert.Contains("turn automatic rebalancing on", (await cloud.Skep("apply --yes")).OrFail().Out);
        using var watch = cloud.Start(SkepTool.Program, "apply --watch --yes");
        using var create = cloud.Start(Cluster.DockerCli, $"{Cluster.Create} --name web --replicas 5 --replicas-max-per-node 1 box:1");
        await SaysAsync("would exceed max-cost");
        Assert.Contains("\"running\":3", (await cloud.Skep("status --json")).Out);
        Assert.Contains("Nothing would change", (await cloud.Skep("apply --dry-run")).Out);

        using var shrink = cloud.Start(Cluster.DockerCli, "service scale -d web=2");
        await SaysAsync("is destroyed: it was idle");
        Assert.Contains("\"whole\":true", (await cloud.Skep("status --json")).Out);
        Assert.Contains("its machine was created, because 4 tasks could not be scheduled", (await cloud.Skep("history --kind node")).Out);
        (await cloud.Skep("cluster new account --driver digitalocean")).OrFail();
        Assert.Equal(2, (await cloud.Skep("ls --all")).Lines.Count(line => line.Contains("shop-worker", StringComparison.Ordinal)));
        TestContext.Current.TestOutputHelper?.WriteLine(watch.Said);

        Task SaysAsync(string words) => Eventually.SeeAsync(words, 240, () => Task.FromResult(watch.Said + create.Said), said => said.Contains(words, StringComparison.Ordinal));
    }

    [Fact]
    [Long(Part.Automation)]
    public async Task An_underused_machine_is_emptied_and_destroyed()
    {
        await using var cloud = await SimulatedCloud.UpAsync(hosts: 0);
        await File.WriteAllTextAsync(cloud.File, """
            name: shop
            managers: {driver: digitalocean, count: 1, availability: drain}
            workers: {driver: digitalocean, count: 1, max: 2, idle: 30s, consolidate: true}

            """);
        (await cloud.Skep("apply --yes")).OrFail();
        using var watch = cloud.Start(SkepTool.Program, "apply --watch --yes");
        using var create = cloud.Start(Cluster.DockerCli, $"{Cluster.Create} --name web --replicas 2 --replicas-max-per-node 1 box:1");
        await SeeAsync("status --json", "\"running\":2");
        await SeeAsync("apply --watch --dry-run", "shop-worker2 stays: web.2 fits on no other node");

        using var update = cloud.Start(Cluster.DockerCli, "service update -d --no-resolve-image --replicas-max-per-node 0 web");
        await SeeAsync("apply --watch --dry-run", "shop-worker2 would be emptied and destroyed");
        await SeeAsync("history --kind node", "its machine is destroyed, because the other nodes have room for its load");
        await SeeAsync("history web", "moved from shop-worker2 to shop-worker1: shop-worker2 is underused");
        await SeeAsync("status --json", "\"running\":2");
        TestContext.Current.TestOutputHelper?.WriteLine(watch.Said);

        Task SeeAsync(string command, string words) => Eventually.SeeAsync(words, 240,
            async () => (await cloud.Skep(command)).Out + watch.Said, said => said.Contains(words, StringComparison.Ordinal));
    }
}
