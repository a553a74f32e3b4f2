using Skep.Leader.Allocation;
using Skep.State;
using Xunit;
using static Skep.UnitTests.Leader.Allocation.AllocationCluster;

namespace Skep.UnitTests.Leader.Allocation;

/// <summary>What the allocator promises for few and small networks holds for many and large ones. skep lab networks measures the same with real managers.</summary>
public sealed class LargeNetworksTests
{
    private readonly LoopHarness _cluster = New();

    [Fact]
    public void Two_thousand_networks_have_subnets_of_their_own_whoever_leads()
    {
        _cluster.AddNodes(20);
        var first = Add(0);
        _cluster.ChangeLeader();
        var second = Add(1000);
        // A few of them have services.
        foreach (var network in first.Concat(second).Where((_, i) => i % 50 == 0))
        {
            _cluster.AddServiceOn($"on-{network}", network);
            _cluster.AddTasks($"on-{network}", 2);
        }
        Assert.Equal(80, _cluster.State.Tasks.All.Count(task => task.State == Wire.TaskState.Running));
        _cluster.AssertNothingIsGivenTwice();

        List<string> Add(int from)
        {
            var ids = Enumerable.Range(from, 1000).Select(i => _cluster.Call<Wire.CreateNetworkResponse>(new Wire.CreateNetworkRequest
            {
                Spec = new Wire.NetworkSpec { Annotations = new Wire.Annotations { Name = $"net{i}" }, DriverConfig = new Wire.Driver { Name = "overlay" } },
            }).Network.Id).ToList();
            _cluster.Settle();
            return ids;
        }
    }

    [Fact]
    public void An_ingress_network_of_16_bits_has_room_for_thousands_of_replicas_behind_one_port()
    {
        _cluster.RemoveNetwork(_cluster.Ingress().Id);
        _cluster.Call<Wire.CreateNetworkResponse>(new Wire.CreateNetworkRequest
        {
            Spec = new Wire.NetworkSpec { Annotations = new Wire.Annotations { Name = "ingress" }, Ingress = true, Ipam = new Wire.IPAMOptions { Configs = { new Wire.IPAMConfig { Subnet = "10.255.0.0/16" } } } },
        });
        _cluster.AddNodes(100);
        _cluster.AddService("web", service => service.Endpoint = new Wire.EndpointSpec { Ports = { Port(80, 8080) } });
        _cluster.AddTasks("web", 4000);
        _cluster.ChangeLeader();
        _cluster.AddTasks("web", 4000);
        Assert.Equal(8000, _cluster.RunningTasksOf("web").Count);
        _cluster.AssertNothingIsGivenTwice();
    }

    [Fact]
    public void A_task_that_waits_for_a_full_pool_names_who_holds_it()
    {
        _cluster.AddNode("n");
        var cluster = _cluster.State.Cluster!.Clone();
        cluster.DefaultAddressPool.Add("172.16.0.0/22");
        _cluster.Emit(new Mutation { PutCluster = new PutCluster { Cluster = cluster } });
        _cluster.AddNetwork("small", "172.16.0.0/24");
        _cluster.AddNetwork("other", "172.16.1.0/24");
        _cluster.AddNetwork("large", "172.16.2.0/23");

        _cluster.AddServiceOn("web", _cluster.AddNetwork("late"));
        _cluster.AddTasks("web", 1);
        Assert.Contains(
            "fully subnetted: network large has 50%, network other has 25%", Assert.Single(_cluster.TasksOf("web")).Status.Err);
    }

    /// <param name="pool">The cluster's default address pool.</param>
    /// <param name="bits">The size of the subnets that are cut from it.</param>
    /// <param name="networks">How many networks it is enough for.</param>
    /// <param name="tasks">How many tasks get an address in each, beside its gateway, its one service and its node.</param>
    [Theory]
    [InlineData("172.16.0.0/28", 30, 4, 0)]
    [InlineData("172.16.0.0/24", 29, 32, 3)]
    [InlineData("172.16.0.0/22", 24, 4, 251)]
    [InlineData("172.16.0.0/12", 16, 16, 1000)]
    [InlineData("96.0.0.0/4", 8, 16, 1000)]
    public void A_pool_of_any_size_is_cut_into_subnets_of_any_size(string pool, uint bits, int networks, int tasks)
    {
        _cluster.AddNode("n");
        var cluster = _cluster.State.Cluster!.Clone();
        cluster.DefaultAddressPool.Add(pool);
        cluster.SubnetSize = bits;
        _cluster.Emit(new Mutation { PutCluster = new PutCluster { Cluster = cluster } });

        var made = Enumerable.Range(0, networks).Select(i => _cluster.AddNetwork($"net{i}")).ToList();
        Assert.All(made, id => Assert.EndsWith($"/{bits}", _cluster.Subnet(id), StringComparison.Ordinal));
        Assert.False(NetworkKinds.IsAllocated(_cluster.State.Networks[_cluster.AddNetwork("onemore")]));

        _cluster.AddServiceOn("web", made[^1]);
        _cluster.AddTasks("web", Math.Min(tasks + 1, 1000));
        Assert.Equal(tasks, _cluster.RunningTasksOf("web").Count);
        _cluster.AssertNothingIsGivenTwice();
    }
}
