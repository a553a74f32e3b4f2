using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Nodes;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;
using Skep.UnitTests.Api.Swarm;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class MachineCostsTests
{
    private static readonly CancellationToken End = TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_machine_is_asked_at_the_providers_address_whatever_its_label_says()
    {
        await using var host = await SwarmHost.StartAsync();
        using var api = DockerApi.Connect($"unix://{host.SocketPath}");
        await api.UpdateAsync<Docker.Types.NodeSpec>($"/nodes/{Given.Node1}",
            spec => spec.Labels = new() { [NodeFacts.MachineLabel] = "w1", [NodeFacts.HostLabel] = "root@elsewhere" }, End);
        var asked = new List<(string Node, string? Host)>();
        var guard = new NodeGuard
        {
            ReadDisk = (node, _, _) =>
            {
                asked.Add((node.ID, NodeFacts.From(node).Host));
                return Task.FromResult<DiskContents?>(null);
            },
        };

        await MachineCosts.ReadAsync(api, guard, [("w1", SshTarget.Parse("root@192.0.2.7"))], NodeAction.Destroy, End);

        Assert.Equal((Given.Node1, "root@192.0.2.7"), Assert.Single(asked));
    }
}
