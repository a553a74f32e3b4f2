using System.Net;
using Skep.Daemon.Swarm;
using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.Daemon;

/// <summary>The default address pool of a new cluster.</summary>
public sealed class AddressPoolTests
{
    [Theory]
    [InlineData("192.168.1.5/24 172.17.0.1/16 fe80::1/64", "")]
    [InlineData("10.50.0.1/24 0.0.0.0/0 0.0.0.0/1", "")]
    [InlineData("10.0.0.1/24", "10.128.0.0/9")]
    [InlineData("10.0.200.7", "10.128.0.0/9")]
    [InlineData("10.0.0.2 10.0.0.0/16 10.200.0.0/24", "10.64.0.0/10")]
    [InlineData("10.0.0.2 10.0.0.0/8", "172.16.0.0/16 10.128.0.0/9")]
    [InlineData("10.200.0.2/24 10.0.0.0/8 172.16.0.0/12", "10.0.0.0/9")]
    public void It_avoids_the_networks_of_the_hosts(string hosts, string pools) =>
        Assert.Equal(pools, string.Join(' ', AddressPools.Choose(AddressPools.Parse(hosts.Split(' ')))));

    [Fact]
    public void Routes_are_read_from_the_kernels_table() => Assert.Equal(
        [IPNetwork.Parse("0.0.0.0/0"), IPNetwork.Parse("10.0.16.0/20")],
        HostNetworks.ParseRoutes(
        [
            "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT",
            "eth0\t00000000\t0110000A\t0003\t0\t0\t0\t00000000\t0\t0\t0   ",
            "eth0\t0010000A\t00000000\t0001\t0\t0\t0\t00F0FFFF\t0\t0\t0   ",
        ]));
}
