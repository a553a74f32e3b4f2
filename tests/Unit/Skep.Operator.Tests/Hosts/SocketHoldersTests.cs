using Skep.Docker.Types;
using Skep.Hosts;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class SocketHoldersTests
{
    private static readonly IReadOnlyList<ContainerSummary> Containers = DockerObject.List<ContainerSummary>("""
        [{"Names":["/portainer"],"Created":10,"Mounts":[{"Source":"/run/docker.sock"}]},
         {"Names":["/proxy.1.a"],"Created":10,"Mounts":[{"Source":"/var/run/docker.sock"}],
          "Labels":{"com.docker.swarm.service.name":"proxy"}},
         {"Names":["/skep-edge_control.1.b"],"Created":10,"Mounts":[{"Source":"/var/run/docker.sock"}],
          "Labels":{"com.docker.swarm.service.name":"skep-edge_control"}},
         {"Names":["/recent"],"Created":30,"Mounts":[{"Source":"/var/run/docker.sock"}]},
         {"Names":["/direct"],"Created":30,"Mounts":[{"Source":"/run/skep.sock"}]},
         {"Names":["/db"],"Created":10,"Mounts":[{"Source":"/srv/db"}]}]
        """);

    [Fact]
    public void An_adoption_affects_containers_that_are_older_than_the_socket_of_skepd() => Assert.Equal(
        ["docker restart portainer", "docker service update --force proxy", "automatic"],
        Remedies(takenAt: 20, isAdoption: true));

    [Fact]
    public void No_restart_helps_where_the_engine_keeps_the_default_path() =>
        Assert.Equal(Enumerable.Repeat("mount /run/skep.sock instead", 4), Remedies(takenAt: null, isAdoption: true));

    [Fact]
    public void A_return_affects_containers_with_the_socket_of_skepd() => Assert.Equal(
        ["mount /var/run/docker.sock instead", "docker restart recent"], Remedies(takenAt: 20, isAdoption: false));

    private static IEnumerable<string> Remedies(long? takenAt, bool isAdoption) =>
        SocketHolders.Among(Containers, takenAt, isAdoption).Select(holder => holder.Automatic ? "automatic" : holder.Remedy);
}
