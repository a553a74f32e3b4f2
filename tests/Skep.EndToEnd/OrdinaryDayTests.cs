using System.Text.Json.Nodes;
using Skep.EndToEnd.Lab;
using Xunit;

namespace Skep.EndToEnd;

/// <summary>Mistakes that operators make, and failures that they meet, on hosts of a simulated cloud. None of them may cost a service.</summary>
[Trait("Category", "slow")]
public sealed class OrdinaryDayTests
{
    [Fact]
    public async Task A_slip_of_the_pen_takes_nothing_from_the_cluster()
    {
        await using var cloud = await SimulatedCloud.UpAsync(7);
        // A host that does not exist leaves no file that would stand in the way.
        Assert.NotEqual(0, (await cloud.Skep($"up {cloud.Host("250")}")).ExitCode);
        Assert.False(File.Exists(cloud.File));
        (await cloud.Skep($"up {cloud.Host("[1:7]")}")).OrFail();
        var before = await NodesAsync(cloud, manager: 1);
        var text = await File.ReadAllTextAsync(cloud.File);

        var upgrade = await cloud.Skep("upgrade engines --to 99");
        Assert.Contains("no docker.io 99", upgrade.Out, StringComparison.Ordinal);
        Assert.Equal((1, text), (upgrade.ExitCode, await File.ReadAllTextAsync(cloud.File)));

        await ApplyAsync(text.Replace("    role: manager\n", "", StringComparison.Ordinal), "role: manager");
        await ApplyAsync(text[..text.IndexOf($"  - ssh: \"{cloud.Host(4)}\"", StringComparison.Ordinal)], "--yes", yes: false);
        await ApplyAsync(text.Replace($"{cloud.Host(6)}\"", $"{cloud.Host("250")}\"", StringComparison.Ordinal), "1 of 7 hosts failed");
        Assert.Equal(before, await NodesAsync(cloud, manager: 1));

        await File.WriteAllTextAsync(cloud.File, text.Replace($"  - ssh: \"{cloud.Host(6)}\"\n", "", StringComparison.Ordinal));
        (await cloud.Skep("apply --yes")).OrFail();
        Assert.Equal(before.Where(node => !node.StartsWith("host-6", StringComparison.Ordinal)), await NodesAsync(cloud, manager: 1));

        async Task ApplyAsync(string file, string reason, bool yes = true)
        {
            await File.WriteAllTextAsync(cloud.File, file);
            var apply = await cloud.Skep($"apply{(yes ? " --yes" : "")}");
            Assert.Equal(1, apply.ExitCode);
            Assert.Contains(reason, apply.Err, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Any_manager_is_as_good_as_another()
    {
        await using var cloud = await SimulatedCloud.UpAsync(5);
        (await cloud.Skep($"up {cloud.Host("[1:5]")}")).OrFail();
        await cloud.Power(on: false, 1);
        var status = (await cloud.Skep("status --json", seconds: 30)).OrFail();
        // The first one that answers.
        Assert.Matches($"Switched skep and docker to ssh://({cloud.Host(2)}|{cloud.Host(3)})\\s", status.Err);
        Assert.Equal("", (await cloud.Skep("status --json", seconds: 30)).OrFail().Err);
        var doctor = await cloud.Skep("doctor");
        Assert.Equal(1, doctor.ExitCode);
        Assert.DoesNotContain("--force-new-cluster", doctor.Out, StringComparison.Ordinal);
        await cloud.Power(on: true, 1);
        await Eventually.SeeAsync("nothing to be wrong", 60, () => cloud.Skep("doctor --json"), result => result.ExitCode == 0);
    }

    [Fact]
    public async Task Machines_leave_the_cluster_before_they_are_destroyed()
    {
        await using var cloud = await SimulatedCloud.UpAsync(0);
        var misnamed = await cloud.Skep("machine template create a/b --driver digitalocean");
        Assert.StartsWith("skep: the name 'a/b' is invalid", misnamed.Err, StringComparison.Ordinal);
        (await cloud.Skep("cluster new day --driver digitalocean --define size=s-2vcpu-4gb")).OrFail();
        var file = Path.Combine(Path.GetDirectoryName(cloud.File)!, ".skep/day/cluster.yaml");
        await File.WriteAllTextAsync(file, "name: day\nworkers: {driver: digitalocean, count: 2}\n");
        var refused = await cloud.Skep("apply --yes");
        Assert.Contains("role: manager", refused.Err, StringComparison.Ordinal);
        Assert.Empty(JsonNode.Parse((await cloud.Skep("ls --all --json")).OrFail().Out)!.AsArray());

        await File.WriteAllTextAsync(file, "name: day\nmanagers: {driver: digitalocean, count: 2}\nworkers: {driver: digitalocean, count: 2}\n");
        (await cloud.Skep("apply --yes")).OrFail();
        // Two managers become one, which goes on alone.
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace("count: 2}\nworkers", "count: 1}\nworkers", StringComparison.Ordinal));
        (await cloud.Skep("apply --yes")).OrFail();
        var status = JsonNode.Parse((await cloud.Skep("status --json")).OrFail().Out)!;
        Assert.Equal((3, 3, 1, "day-manager1"), (status["nodes"]!.GetValue<int>(), status["nodes_ready"]!.GetValue<int>(), status["managers"]!.GetValue<int>(), status["leader"]!.GetValue<string>()));
        Assert.Equal(0, (await cloud.Skep("doctor")).ExitCode);

        async Task<IReadOnlyList<string>> ChangesAsync(string line) => SkepTool.Changes(await cloud.Skep($"{line} --json"));
        Assert.Equal(["stop day-worker1"], await ChangesAsync("machine stop day-worker1"));
        Assert.Equal(["resize day-worker1"], await ChangesAsync("machine resize s-4vcpu-8gb day-worker1 --yes"));
        Assert.Equal(["start day-worker1"], await ChangesAsync("machine start day-worker1"));
        Assert.Contains("day-worker1 was not resized, and is running again", (await cloud.Skep("machine resize bogus day-worker1 --yes")).Err, StringComparison.Ordinal);
        Assert.DoesNotContain(" off ", (await cloud.Skep("machine ls")).OrFail().Out, StringComparison.Ordinal);
        Assert.Equal(["stop day-worker1", "stop day-worker2"], await ChangesAsync("machine stop day-worker[1:2] --dry-run"));
        Assert.Equal(["create extra"], await ChangesAsync("machine create s-2vcpu-4gb day-worker1 extra --dry-run"));
        Assert.Equal(["create extra"], await ChangesAsync("machine create s-2vcpu-4gb day-worker1 extra --yes"));
    }

    private static async Task<IReadOnlyList<string>> NodesAsync(SimulatedCloud cloud, int manager) =>
        [.. (await cloud.Nodes(manager)).Select(node => $"{node!["Description"]!["Hostname"]} {node["Spec"]!["Role"]} {node["Spec"]!["Availability"]} {node["Status"]!["State"]}").Order(StringComparer.Ordinal)];
}
