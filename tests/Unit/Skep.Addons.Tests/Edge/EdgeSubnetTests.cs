using Skep.Docker;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class EdgeSubnetTests
{
    [Theory]
    [InlineData("", "10.0.0.5", "10.0.1.0/24", "10.255.0.0/16 10.254.0.0/16")]
    [InlineData("", "10.255.3.4", "10.254.7.0/24", "10.253.0.0/16 10.252.0.0/16")]
    [InlineData("172.16.0.0/16", "10.0.0.5", "172.16.0.0/24", "172.16.224.0/19 172.16.192.0/19")]
    [InlineData("192.168.8.0/22", "10.0.0.5", "", "")]
    public void They_come_from_the_end_of_the_pool_and_avoid_what_is_used(string pool, string host, string overlay, string subnets)
    {
        var free = AddressPools.LastSubnets([.. AddressPools.Parse([pool])], 16, [.. AddressPools.Parse([host])], [.. AddressPools.Parse([overlay])]);
        Assert.Equal(subnets, string.Join(' ', free.Take(2)));
    }
}
