using System.Net;
using Skep.Client;
using Skep.Hosts;
using Skep.Hosts.Network;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class NetworkPlanTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    /// <summary>Hosts come, go and are off, and runs are cut off after any change.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_member_loses_its_address_or_a_peer_and_a_whole_run_leaves_all_with_the_same_peers(int seed)
    {
        var random = new Random(seed);
        var world = new World(random, Parse("wireguard: 198.18.0.0/24"));
        for (var step = 0; step < 40; step++)
        {
            var off = world.Listed.Skip(1).Where(_ => random.Next(5) == 0).ToHashSet();
            if (random.Next(3) == 0 && world.Listed.Count > 1)
                world.Listed.RemoveAt(1 + random.Next(world.Listed.Count - 1));
            else
                world.Listed.Add(SshTarget.Parse($"192.0.2.{step + 2}"));
            world.Apply(off, maxChanges: random.Next(2) == 0 ? random.Next(12) : int.MaxValue);
        }
        world.Apply([], int.MaxValue);
        Assert.All(world.Listed, host => Assert.Equal(world.Listed.Select(other => $"{other}").Order(), world.Peers[host].Select(peer => peer.Host).Order()));
    }

    [Theory]
    [InlineData("wireguard: true", "198.18.0.0/16", true)]
    [InlineData("wireguard: 172.30.0.0/20\nfirewall: false", "172.30.0.0/20", false)]
    [InlineData("wireguard: false", "", false)]
    [InlineData("firewall: true\nallow: [192.0.2.7, '2001:db8::/32']", "", true)]
    public void The_mesh_brings_the_firewall(string text, string subnet, bool hasFirewall) =>
        Assert.Equal((subnet, hasFirewall), ($"{Parse(text).Mesh}", Parse(text).HasFirewall));

    [Theory]
    [InlineData("wireguard: yes please", "must be true, false, or an IPv4 subnet")]
    [InlineData("wireguard: 10.0.0.0/30", "from /12 to /24")]
    [InlineData("wireguard: true\nstock: true", "needs Skep's managers")]
    [InlineData("encrypt-overlays: true\nstock: true", "needs Skep's managers")]
    [InlineData("allow: [192.0.2.7]", "no effect")]
    [InlineData("firewall: true\nallow: ['10.1']", "not an IP address or range")]
    [InlineData("firewall: true\nallow: ['1.2.3.4 } accept']", "not an IP address or range")]
    public void A_wrong_key_is_named_with_its_line(string text, string error) =>
        Assert.Matches($@"^cluster\.yaml:\d: .*{error}", Assert.Throws<CommandException>(() => Parse(text)).Message);

    [Fact]
    public void The_smallest_MTU_of_the_first_hosts_decides_and_copies_of_one_image_are_refused()
    {
        var spec = Parse("wireguard: true\nhosts: [192.0.2.1, 192.0.2.2]");
        Observation Seen(params char[] keys) => new(spec.Hosts.Index().ToDictionary(host => host.Item.Target, host => new HostFacts
        {
            Addresses = [host.Item.Target.Host],
            Network = new() { Key = new(keys[host.Index], 44), DeviceMtus = new Dictionary<string, int> { ["192.0.2.1"] = 9000, ["192.0.2.2"] = 1450 } },
        }), [], null);
        Assert.Equal(1370, Mesh.Of(Mesh.DefaultSubnet, spec, Seen('a', 'b')).Mtu);
        Assert.Contains("same WireGuard key", Assert.Throws<CommandException>(() => Mesh.Of(Mesh.DefaultSubnet, spec, Seen('a', 'a'))).Message);
    }

    [Fact]
    public void The_firewall_keeps_hosts_that_are_off_and_cuts_off_no_node()
    {
        var spec = Parse("firewall: true\nhosts: [192.0.2.1, off.example.com]");
        var seen = new Observation(
            new Dictionary<SshTarget, HostFacts> { [spec.Hosts[0].Target] = new() { Addresses = ["192.0.2.1"] } },
            [NodeAt("192.0.2.2", "off.example.com"), NodeAt("203.0.113.9", host: null)],
            "abc");
        Assert.Contains("allow: [203.0.113.9]", Assert.Throws<CommandException>(() => Firewall.Of(spec, seen)).Message);
        Assert.Contains("{ 192.0.2.1/32, 192.0.2.2/32, 203.0.113.0/24 }", Firewall.Of(spec with { Allow = [IPNetwork.Parse("203.0.113.0/24")] }, seen).Text);
    }

    [Fact]
    public void Untrusted_nodes_reach_only_the_managers_port()
    {
        var spec = Parse("firewall: true\nallow-untrusted: [203.0.113.0/24, '2001:db8::/32']\nhosts: [192.0.2.1]");
        var hosts = new Dictionary<SshTarget, HostFacts> { [spec.Hosts[0].Target] = new() { Addresses = ["192.0.2.1"] } };
        var rules = Firewall.Of(spec, new(hosts, [], "abc")).Text.Split('\n', StringSplitOptions.TrimEntries);
        Assert.Equal(
            ["ip saddr 203.0.113.0/24 tcp dport 2377 accept", "ip6 saddr 2001:db8::/32 tcp dport 2377 accept"],
            rules.Where(rule => spec.AllowUntrusted.Any(range => rule.Contains($"{range}", StringComparison.Ordinal))));
    }

    [Fact]
    public void Only_a_file_that_says_so_removes_the_firewall()
    {
        var spec = Parse("hosts: [192.0.2.1]") with { ClusterId = "abc" };
        var seen = new Observation(
            new Dictionary<SshTarget, HostFacts>
            {
                [spec.Hosts[0].Target] = new() { Network = new() { FirewallMark = "mark" }, Engine = new("active", "192.0.2.1", false, "") },
            },
            [NodeAt("192.0.2.1", $"{spec.Hosts[0].Target}")],
            "abc");
        Assert.Contains("would remove it", Assert.Throws<CommandException>(() => NetworkPlan.Changes(spec, seen, scope: null).ToList()).Message);
        var change = Assert.Single(NetworkPlan.Changes(Parse("firewall: false\nhosts: [192.0.2.1]"), seen, scope: null));
        Assert.Equal(new HostChange.SetFirewall(change.Host, null), change);
    }

    [Fact]
    public void An_interrupted_mesh_is_not_continued_without_it()
    {
        var spec = Parse("hosts: [192.0.2.1]");
        var facts = new HostFacts { Network = new() { Address = IPAddress.Parse("198.18.0.1"), FirewallMark = "mark" } };
        var seen = new Observation(new Dictionary<SshTarget, HostFacts> { [spec.Hosts[0].Target] = facts }, [], null);
        Assert.Contains("add --wireguard", Assert.Throws<CommandException>(() => NetworkPlan.Changes(spec, seen, scope: null).ToList()).Message);
    }

    [Theory]
    [InlineData("192.0.2.1", true)]
    [InlineData("2a01:4f8::1", true)]
    [InlineData("10.1.2.3", false)]
    [InlineData("100.101.1.1", false)]
    [InlineData("fd00::1", false)]
    [InlineData("", false)]
    public void Private_networks_and_VPNs_are_not_public(string address, bool isPublic) => Assert.Equal(isPublic, PublicAddresses.Contains(address));

    private static ClusterSpec Parse(string text) => ClusterFile.Parse(text, "cluster.yaml", _ => null);

    private static NodeFacts NodeAt(string address, string? host) =>
        new(address, address, HostRole.Worker, "active", true, null, false, host is null ? [] : new Dictionary<string, string> { [NodeFacts.HostLabel] = host })
        {
            Address = address,
        };

    /// <summary>The first host is the manager.</summary>
    private sealed class World(Random random, ClusterSpec file)
    {
        private readonly Dictionary<SshTarget, HostNetwork> _hosts = [];
        private readonly Dictionary<SshTarget, NodeFacts> _nodes = [];

        public List<SshTarget> Listed { get; } = [SshTarget.Parse("192.0.2.1")];

        public Dictionary<SshTarget, IReadOnlyList<MeshPeer>> Peers { get; } = [];

        public void Apply(HashSet<SshTarget> off, int maxChanges)
        {
            var spec = file with { Hosts = [.. Listed.Select(host => new HostSpec(host, HostRole.Worker))] };
            for (var made = 0; made < maxChanges; made++)
            {
                Assert.InRange(made, 0, 500);
                var seen = new Observation(Listed.Except(off).ToDictionary(host => host, FactsOf), [.. _nodes.Values], "abc");
                if (NetworkPlan.Changes(spec, seen, scope: null).OrderBy(change => (change.Phase, random.Next())).FirstOrDefault() is { } change)
                    Make(change);
                else if (seen.Hosts.Keys.FirstOrDefault(host => !_nodes.ContainsKey(host)) is { } joining)
                    _nodes[joining] = NodeAt($"{_hosts[joining].Address}", $"{joining}");
                else if (_nodes.Keys.FirstOrDefault(host => !Listed.Contains(host)) is not { } leaving || !_nodes.Remove(leaving))
                    return;
            }
        }

        private HostFacts FactsOf(SshTarget host) => new()
        {
            Addresses = [host.Host],
            Engine = _nodes.TryGetValue(host, out var node) ? new("active", node.Id, false, "") : SwarmPart.None,
            Network = _hosts.GetValueOrDefault(host, new()) with { Peers = host == Listed[0] ? Peers.GetValueOrDefault(host, []) : [] },
        };

        private void Make(HostChange change)
        {
            var host = change.Host.Target;
            _hosts[host] = change switch
            {
                HostChange.InstallWireGuard => new() { Key = Convert.ToBase64String(random.GetItems<byte>([.. Enumerable.Range(0, 256).Select(value => (byte)value)], 32)) },
                HostChange.SetPeers set => _hosts[host] with { Address = set.Address, Mtu = set.Mesh.Mtu, Mark = set.Mesh.Mark },
                _ => _hosts[host] with { FirewallMark = Assert.IsType<HostChange.SetFirewall>(change).Rules!.Mark },
            };
            if (change is not HostChange.SetPeers peers)
                return;
            Peers[host] = [.. peers.Mesh.Peers.Select(peer => MeshPeer.Parse($"{peer}")!)];
            Assert.Subset(Peers[host].Select(peer => (peer.Host, $"{peer.Address}")).ToHashSet(), _nodes.Select(node => ($"{node.Key}", node.Value.Address)).ToHashSet());
        }
    }
}
