using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Rebalancing with a real skepd and 5,000 simulated engines.</summary>
[Long(Part.Scale)]
public sealed class ManyMovesTests
{
    private const int Nodes = 5000;
    private const int Away = 50;
    private const int Services = 50;
    private const int Replicas = 1000;

    [Fact]
    public async Task Fifty_of_five_thousand_nodes_come_back()
    {
        await using var manager = new LoneSkepd();
        Assert.Null(await manager.StartAsync());
        await manager.InitAsync();
        using var agents = new SimulatedAgents(manager.Address, (string)(await GetAsync("/swarm"))["JoinTokens"]!["Worker"]!, Nodes, startLatency: "1");
        var workers = await Eventually.SeeAsync("all nodes", 600, async () =>
        {
            await Task.Delay(3000);
            return (await GetAsync("/nodes")).AsArray().Where(node => node!["ManagerStatus"] is null && (string?)node["Status"]!["State"] == "ready").Select(node => (string)node!["ID"]!).ToList();
        }, ready => ready.Count == Nodes);
        for (var number = 0; number < Services; number++)
            await PostAsync("/services/create", JsonNode.Parse($$"""{"Name": "s{{number}}", "TaskTemplate": {"ContainerSpec": {"Image": "box:1"} }, "Mode": {"Replicated": {"Replicas": {{Replicas}} } }, "UpdateConfig": {"Parallelism": 2} }""")!);
        await WholeAsync();
        await SetAsync("drain");
        await WholeAsync();
        await SetAsync("active");

        var rebalance = Command.Run(SkepTool.Program, ["-H", manager.Socket, "rebalance", "--yes", "--json"], TimeSpan.FromMinutes(10));
        for (; !rebalance.IsCompleted; await Task.Delay(100, TestContext.Current.CancellationToken))
            Assert.InRange(await FewestAsync(), Replicas, Replicas + 2);
        var result = (await rebalance).OrFail();
        var moved = (int)JsonNode.Parse(result.Out)!["moved"]!;
        Console.WriteLine($"    measured: {Away} of {Nodes} nodes came back to {Services * Replicas} tasks: even after {moved} moves and {result.Elapsed.TotalSeconds:0} s");
        var loads = (await GetAsync("/tasks")).AsArray().Where(task => (string?)task!["DesiredState"] == "running").CountBy(task => (string)task!["NodeID"]!);
        Assert.Equal([Services * Replicas / Nodes], loads.Select(node => node.Value).Distinct());
        Assert.Equal(Away * Services * Replicas / Nodes, moved);

        async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await manager.Client.GetStringAsync($"/v1.41{path}"))!;
        async Task PostAsync(string path, JsonNode body) => (await manager.PostAsync($"/v1.41{path}", body.AsObject())).EnsureSuccessStatusCode().Dispose();
        async Task<int> FewestAsync() => (await GetAsync("/services?status=true")).AsArray().Min(service => (int)service!["ServiceStatus"]!["RunningTasks"]!);
        Task WholeAsync() => Eventually.SeeAsync("all tasks", 300, FewestAsync, running => running == Replicas);

        async Task SetAsync(string availability)
        {
            foreach (var id in workers.Take(Away))
                await PostAsync($"/nodes/{id}/update?version={(await GetAsync($"/nodes/{id}"))["Version"]!["Index"]}", new JsonObject { ["Role"] = "worker", ["Availability"] = availability });
        }
    }
}
