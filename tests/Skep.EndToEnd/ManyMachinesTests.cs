using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>skep apply with groups of machines, whose provider is not at its best.</summary>
[Trait("Category", "slow")]
[Long(Part.Scale)]
public sealed class ManyMachinesTests
{
    private const int Machines = 500;
    private const int Dead = 10;

    [Fact]
    public async Task Of_five_hundred_machines_exactly_the_living_become_nodes_and_the_others_are_named()
    {
        await using var cloud = await SimulatedCloud.UpAsync(hosts: 0, $"--failures 0.05 --dead {Dead}");
        (await cloud.Skep("cluster new many --driver digitalocean --define size=s-2vcpu-4gb")).OrFail();
        await File.WriteAllTextAsync(cloud.File, $"name: many\nmanagers: {{driver: digitalocean, count: 3}}\nworkers: {{driver: digitalocean, count: {Machines - 3}}}\n");
        var apply = await cloud.Skep("apply --yes --json", seconds: 900);
        Assert.True(apply.Out.StartsWith('{'), apply.Err);
        var made = JsonNode.Parse(apply.Out)!;
        Console.WriteLine($"    measured: {Machines} machines ordered, {Machines - Dead} of them nodes after {made["seconds"]} s");

        var machines = JsonNode.Parse((await cloud.Skep("ls --all --json")).OrFail().Out)!.AsArray().ToLookup(machine => machine!["state"]!.GetValue<string>() == "active", machine => (Name: machine!["name"]!.GetValue<string>(), Address: machine["address"]?.GetValue<string>()));
        Assert.Equal((Machines - Dead, Dead), (machines[true].Count(), machines[false].Count()));
        Assert.Equal(machines[false].Select(machine => machine.Name).Order(StringComparer.Ordinal), made["failures"]!.AsObject().Select(failure => failure.Key).Order(StringComparer.Ordinal));
        var nodes = await cloud.Nodes(machines[true].First(machine => machine.Name.StartsWith("many-manager", StringComparison.Ordinal)).Address!);
        Assert.Equal(machines[true].Select(machine => $"{machine.Name} ready").Order(StringComparer.Ordinal), nodes.Select(node => $"{node!["Description"]!["Hostname"]} {node["Status"]!["State"]}").Order(StringComparer.Ordinal));
    }
}
