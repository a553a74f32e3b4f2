using Skep.Client;
using Xunit;

namespace Skep.UnitTests.DockerClient;

public sealed class DockerExceptionTests
{
    [Theory]
    [InlineData(500, "update out of sequence", DockerError.OutOfSequence)]
    [InlineData(409, "config web.conf already exists", DockerError.NameTaken)]
    [InlineData(409, "network with name shop_default already exists", DockerError.NameTaken)]
    [InlineData(500, "name conflicts with an existing object", DockerError.NameTaken)]
    [InlineData(400, "network n1 is in use by service s1", DockerError.InUseByService)]
    [InlineData(400, "secret 'key' is in use by the following services: a, b", DockerError.InUseByService)]
    [InlineData(400, "network n1 is in use by task t1", DockerError.InUse)]
    [InlineData(403, "error while removing network: network service id n1 has active endpoints", DockerError.InUse)]
    [InlineData(409, "remove data: volume is in use - [c1]", DockerError.InUse)]
    [InlineData(400, "port '80' is already in use by service 'web' (s1) as an ingress port", DockerError.Other)]
    [InlineData(400, "node n1 is a cluster manager and is a member of the raft cluster. "
        + "It must be demoted to worker before removal", DockerError.StillManager)]
    [InlineData(503, "This node is not a swarm manager. Worker nodes can't be used", DockerError.NotManager)]
    [InlineData(503, "The swarm does not have a leader.", DockerError.Interrupted)]
    [InlineData(400, "rpc error: code = FailedPrecondition desc = this command's lock has expired", DockerError.StaleLease)]
    [InlineData(404, "page not found", DockerError.UnknownRoute)]
    [InlineData(404, "service page not found", DockerError.Other)]
    public void The_cause_is_read_from_Dockers_message(int status, string message, DockerError cause) =>
        Assert.Equal(cause, new DockerException(status, message).Error);

    [Fact]
    public void A_missing_network_is_recognized_by_its_whole_name()
    {
        var error = new DockerException(404, "network shop_default not found");

        Assert.True(error.IsMissingNetwork("shop_default"));
        Assert.False(error.IsMissingNetwork("default"));
    }
}
