using Skep.Hosts;
using Skep.Hosts.Nodes;
using Skep.Machines;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class MachineGroupTests
{
    private static readonly MachineGroup Two = new(HostRole.Worker, "w", "digitalocean", 2, MachineTemplate.Empty);

    [Fact]
    public void Empty_machines_go_first_and_of_those_the_highest_numbers()
    {
        string[] machines = ["w1", "w2", "w3", "w10", "other1"];
        Assert.Equal(["w10", "w3"], Two.SurplusOf(machines, _ => 0).Order());
        Assert.Equal(["w2", "w3"], Two.SurplusOf(machines, name => name == "w10" ? 4 : 1).Order());
        Assert.Empty((Two with { Most = 4 }).SurplusOf(machines, _ => 0));
    }

    [Fact]
    public void Machines_count_whatever_their_number()
    {
        Assert.Empty(Two.MissingBeside(["w3", "w4"]));
        Assert.Equal(["w1"], Two.MissingBeside(["w4", "other1"]));
        Assert.Equal(["w9"], Two.ExtrasOf(["w9", "w3", "w4"]));
    }

    [Theory]
    [InlineData("", "ams3", true)]
    [InlineData("", "nyc3", false)]
    [InlineData("hosts: [root@192.0.2.1]", "ams3", false)]
    [InlineData("private-network: false", "ams3", false)]
    public void Only_a_new_cluster_in_one_region_gets_the_private_network(string line, string region, bool isShared)
    {
        var text = $$"""
            name: prod
            managers: {driver: digitalocean, region: ams3, count: 1}
            workers: {driver: digitalocean, region: {{region}}, count: 2}
            {{line}}
            """;
        var spec = ClusterFile.Parse(text, "cluster.yaml", _ => null);
        Assert.Equal(isShared, ClusterMachines.MayShareNetwork(spec));
        Assert.False(ClusterMachines.MayShareNetwork(spec with { ClusterId = "existing" }));
    }

    [Theory]
    [InlineData("ams3", "10.0.0.2", true)]
    [InlineData("nyc3", "10.1.0.2", false)]
    [InlineData("ams3", null, false)]
    public void Named_machines_get_it_only_if_all_are_on_one(string region, string? privateAddress, bool isShared)
    {
        var first = new Machine("1", "mg0", MachineState.Active, "192.0.2.1") { Region = "ams3", PrivateAddress = "10.0.0.1" };
        Machine[] machines = [first, first with { Name = "node1", Region = region, PrivateAddress = privateAddress }];
        var spec = new ClusterSpec { Name = "prod" };
        Assert.Equal(isShared, ClusterMachines.MayShareNetwork(spec, machines));
        Assert.False(ClusterMachines.MayShareNetwork(spec with { UsesPrivateNetwork = false }, machines));
        Assert.Null(ClusterMachines.RegionWarning(spec, machines));
        Assert.Equal(region != "ams3", ClusterMachines.RegionWarning(spec with { UsesPrivateNetwork = true }, machines) is not null);
    }

    [Fact]
    public void A_host_reports_its_named_local_volumes()
    {
        var disk = HostDisks.Parse($"volume db -\nvolume {new string('a', 64)} -\nvolume media nfs\nvolume bound none\npath /srv/my files\n");
        Assert.Equal(["bound", "db"], disk.Volumes.Order());
        Assert.Equal(["/srv/my files"], disk.Paths);
    }
}
