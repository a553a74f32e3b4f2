using Skep.Leader;
using Skep.Leader.Allocation;
using Skep.State;
using Xunit;

namespace Skep.UnitTests.Leader.Allocation;

/// <summary>New networks keep away from the addresses of nodes.</summary>
public sealed class NodeAddressTests
{
    private readonly LoopHarness _cluster = AllocationCluster.New();

    [Fact]
    public void A_network_avoids_the_nodes_that_are_there_also_under_a_new_leader()
    {
        Join("a", "10.0.2.7");
        Assert.Equal("10.1.0.0/24", NextSubnet());
        Join("b", "10.1.9.1");
        _cluster.ChangeLeader(nodesReturn: false);
        Assert.Equal("10.2.0.0/24", NextSubnet());
        _cluster.Emit(new Mutation { RemoveNode = new RemoveObject { Id = "a" } });
        Assert.Equal("10.0.1.0/24", NextSubnet());
    }

    [Fact]
    public void An_explicit_subnet_is_respected()
    {
        Join("a", "10.0.2.7");
        Assert.Equal("10.0.2.0/24", _cluster.Subnet(_cluster.AddNetwork("wanted", "10.0.2.0/24")));
    }

    [Fact]
    public void A_pool_around_the_nodes_is_used_and_their_own_subnet_comes_last()
    {
        var cluster = new Wire.Cluster { DefaultAddressPool = { "10.20.0.0/23", "10.30.0.0/24" } };
        var table = new SubnetTable();
        table.Nodes.Update(null, "10.20.0.5");
        foreach (var expected in (string[])["10.20.1.0/24", "10.30.0.0/24", "10.20.0.0/24"])
        {
            var subnet = table.FindFree(cluster)!.Value;
            Assert.Equal(expected, subnet.ToString());
            table.Take(subnet);
        }
        Assert.Null(table.FindFree(cluster));
    }

    [Fact]
    public void A_large_subnet_avoids_thousands_of_nodes_in_many_networks()
    {
        var table = new SubnetTable();
        for (var node = 0; node < 10_000; node++)
            table.Nodes.Update(null, $"10.{node / 100}.{node % 100}.1");
        table.Nodes.Update(null, "2001:db8::1");
        Assert.Equal("10.100.0.0/24", table.FindFree(cluster: null).ToString());
        Assert.Equal("10.104.0.0/13", table.FindFree(cluster: null, bits: 13).ToString());
    }

    private void Join(string id, string address)
    {
        _cluster.AddNode(id);
        _cluster.Call(new NodeArrived(id, null, address, _cluster.Run, id));
    }

    private string NextSubnet() => _cluster.Subnet(_cluster.AddNetwork($"net{_cluster.State.Networks.Count}"));
}
