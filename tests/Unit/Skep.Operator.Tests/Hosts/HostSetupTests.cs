using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Hosts.Network;
using Xunit;

namespace Skep.UnitTests.Hosts;

/// <summary>What skep up makes of a hand-edited cluster.yaml, and of hosts that differ from the default.</summary>
public sealed class HostSetupTests
{
    private const string OneManager = "hosts: [{ssh: admin@192.0.2.1, role: manager}]";

    [Fact]
    public void Choices_are_read_in_any_case()
    {
        var spec = Parse("tls: None\nengine-source: Docker\nhosts: [{ssh: h1, role: Manager, availability: DRAIN}]");
        Assert.Equal((true, HostRole.Manager, "drain"), (spec.RemovesTls, spec.Hosts[0].Role, spec.Hosts[0].Availability));
        Assert.Equal("https://download.docker.com", spec.EngineRepository);
    }

    [Theory]
    [InlineData("hosts:\n  - ssh: h1\n\u00A0   role: manager", 3)]
    [InlineData("hosts:\n  -\u00A0ssh: h1\n    role: manager", 2)]
    [InlineData("name:\u00A0prod\nhosts: [h1]", 1)]
    [InlineData("hosts: [h1]\nskep: 0.3.0\u00A0# pinned", 2)]
    public void A_no_break_space_is_named_with_its_line(string text, int line) => Assert.StartsWith(
        $"cluster.yaml:{line}: this line has a no-break space", Assert.Throws<CommandException>(() => Parse(text)).Message);

    [Fact]
    public void Comments_and_values_may_have_no_break_spaces() =>
        Assert.Single(Parse("# note:\u00A0mine\nhosts: [{ssh: h1, labels: {disk: 1\u00A0TB, rack: 'a:\u00A0b'}}]").Hosts);

    [Theory]
    [InlineData(1450, 1450)]
    [InlineData(1500, null)]
    [InlineData(9000, null)]
    public void A_new_cluster_gets_the_MTU_of_the_advertised_device_and_no_mesh(int device, int? mtu)
    {
        var spec = Parse(OneManager);
        var facts = new HostFacts
        {
            Addresses = ["100.64.0.1", "192.0.2.1"],
            Network = new() { DeviceMtus = new Dictionary<string, int> { ["100.64.0.1"] = 1280, ["192.0.2.1"] = device } },
        };
        Assert.Equal(mtu, Changes<HostChange.Init>(spec, facts, cluster: null).Single().Mtu);
        Assert.False(DockerLabels.HasMesh(NetworkPlan.LabelsOf(spec, mtu)));
        Assert.True(DockerLabels.HasMesh(NetworkPlan.LabelsOf(Parse("wireguard: true"), 1370)));
    }

    [Theory]
    [InlineData("active", "abc", "removed from this cluster.*ssh admin@192.0.2.1 sudo docker swarm leave --force$")]
    [InlineData("pending", "abc", "removed from this cluster")]
    [InlineData("active", "xyz", "belongs to another swarm")]
    public void A_removed_node_is_told_from_one_of_another_swarm(string state, string cluster, string reason)
    {
        var facts = new HostFacts { Engine = new(state, "n1", false, ""), Certificate = new("n1", cluster) };
        Assert.Matches(reason, Changes<HostChange.Stuck>(Parse(OneManager), facts, "abc").Single().Reason);
    }

    [Fact]
    public void An_existing_mesh_gets_the_watchdog()
    {
        var facts = HostFacts.Parse(new($"addresses=192.0.2.1\nmesh-key={new string('a', 44)}\nmesh-watchdog=none"));
        Assert.Single(Changes<HostChange.InstallMeshWatchdog>(Parse($"wireguard: true\n{OneManager}"), facts, "abc"));
    }

    private static ClusterSpec Parse(string text) => ClusterFile.Parse(text, "cluster.yaml", _ => null);

    private static IEnumerable<T> Changes<T>(ClusterSpec spec, HostFacts facts, string? cluster) =>
        ClusterPlan.Changes(spec, new(spec.Hosts.ToDictionary(host => host.Target, _ => facts), [], cluster)).OfType<T>();
}
