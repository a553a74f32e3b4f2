using System.Net;
using Skep.Client;
using Skep.Docker.Access;
using Skep.Hosts;
using Skep.Hosts.Access;
using Skep.Hosts.Network;
using Skep.Hosts.Rotation;
using Xunit;

namespace Skep.UnitTests.Hosts;

public sealed class RotationPlanTests
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
    private static readonly SshTarget s_manager = SshTarget.Parse("192.0.2.1");
    private static readonly SshTarget s_worker = SshTarget.Parse("192.0.2.2");

    private readonly Dictionary<SshTarget, HostFacts> _hosts = new() { [s_manager] = Facts(1, 'a'), [s_worker] = Facts(2, 'b') };
    private readonly List<NodeFacts> _nodes = [Node(1, HostRole.Manager), Node(2, HostRole.Worker)];
    private ClusterSpec _spec = ClusterFile.Parse(
        "name: prod\ntls: managers\nwireguard: true\nhosts: [{ssh: 192.0.2.1, role: manager}, 192.0.2.2]", "cluster.yaml", _ => null) with
    { Access = NewAccess() };

    [Fact]
    public void A_new_rotation_replaces_everything_and_only_engines_with_TLS_restart()
    {
        _hosts[s_worker] = _hosts[s_worker] with { EngineTls = "former 1" };
        var plan = Plan();
        Assert.Equal((null, RotatedKeys.All, true), (plan.Began, plan.Keys, plan.ReplacesAuthority));
        Assert.Equal([s_worker, s_manager], plan.MeshHosts.Select(host => host.Target));
        Assert.Equal(
            [(typeof(HostChange.CertifySkepd), s_manager), (typeof(HostChange.ChangeEngineTls), s_worker)],
            plan.Certificates.Select(change => (change.GetType(), change.Host.Target)));
    }

    [Fact]
    public void An_interrupted_rotation_keeps_its_new_keys_whatever_the_next_run_chooses()
    {
        Interrupt();
        var plan = Plan(RotatedKeys.ApiAuthority);
        Assert.Equal((s_now, RotatedKeys.All, false), (plan.Began, plan.Keys, plan.ReplacesAuthority));
        Assert.Equal([s_manager], plan.MeshHosts.Select(host => host.Target));
        Assert.Single(plan.Certificates);
        Assert.Empty(plan.Marks);
    }

    [Fact]
    public void A_host_with_the_new_CA_is_done_whatever_users_it_knows()
    {
        Interrupt();
        _hosts[s_manager] = _hosts[s_manager] with { SkepdAuthority = RotationMark.FingerprintOf(_spec.Access!.Authority) };
        Assert.Empty(Plan().Certificates);
    }

    [Fact]
    public void After_an_expulsion_it_starts_over()
    {
        Interrupt();
        var plan = RotationPlan.Of(_spec, Seen(), RotatedKeys.All, s_now.AddMinutes(3), startsOver: true);
        Assert.Equal((null, true, 2), (plan.Began, plan.ReplacesAuthority, plan.MeshHosts.Count));
    }

    [Fact]
    public void After_a_day_it_starts_over()
    {
        Interrupt();
        var plan = Plan(now: s_now + RotationPlan.ResumeLimit);
        Assert.Equal((null, true, 2), (plan.Began, plan.ReplacesAuthority, plan.MeshHosts.Count));
    }

    [Fact]
    public void The_mark_of_a_former_node_spares_no_key()
    {
        _hosts[s_worker] = _hosts[s_worker] with { Rotation = new("gone", s_now, "0123", new('x', 44)) };
        var plan = Plan();
        Assert.Equal((null, true, 2), (plan.Began, plan.ReplacesAuthority, plan.MeshHosts.Count));
    }

    [Fact]
    public void An_expelled_host_gets_no_key_even_if_it_claims_another_node()
    {
        _nodes.RemoveAt(1);
        _hosts[s_worker] = _hosts[s_worker] with { Engine = _hosts[s_manager].Engine };
        AssertRefused("not nodes of the cluster: 192.0.2.2");
    }

    [Fact]
    public void A_node_that_the_file_lacks_is_refused()
    {
        _nodes.Add(Node(3, HostRole.Worker));
        AssertRefused("would keep the former keys: 192.0.2.3");
    }

    [Fact]
    public void Ssh_through_the_mesh_is_refused()
    {
        _hosts[s_worker] = _hosts[s_worker] with { Network = _hosts[s_worker].Network with { SshAddress = IPAddress.Parse("198.18.0.2") } };
        AssertRefused("ssh reaches 192.0.2.2 through the WireGuard mesh");
        Assert.Equal(RotatedKeys.ApiAuthority, Plan(RotatedKeys.ApiAuthority).Keys);
    }

    [Fact]
    public void A_file_without_the_mesh_is_refused()
    {
        _spec = _spec with { Mesh = null };
        AssertRefused("no line 'wireguard:'");
    }

    [Fact]
    public void A_former_key_that_a_manager_still_lists_is_no_second_peer()
    {
        var former = Mesh.Of(Mesh.DefaultSubnet, _spec, Seen());
        _hosts[s_manager] = _hosts[s_manager] with { Network = _hosts[s_manager].Network with { Peers = former.Peers } };
        _hosts[s_worker] = Facts(2, 'c');
        Assert.Equal(former.WithKey($"{s_worker}", new('c', 44)).Mark, Mesh.Of(Mesh.DefaultSubnet, _spec, Seen()).Mark);
    }

    private static HostAccess NewAccess()
    {
        var (authority, key) = Certificates.Authority(s_now);
        return HostAccess.Of(authority, key, new UserList(null), s_now);
    }

    private static HostFacts Facts(int number, char key) => new()
    {
        Addresses = [$"192.0.2.{number}"],
        Engine = new("active", $"n{number}", false, ""),
        SkepdTls = number == 1 ? "copy-former 1" : null,
        Network = new() { Key = new(key, 44), Address = IPAddress.Parse($"198.18.0.{number}"), Mtu = 1420 },
    };

    private static NodeFacts Node(int number, HostRole role) => new(
        $"n{number}", $"m{number}", role, "active", IsReady: true, role == HostRole.Manager ? "reachable" : null, IsLeader: number == 1,
        new Dictionary<string, string> { [NodeFacts.HostLabel] = $"192.0.2.{number}" })
    { Address = $"198.18.0.{number}" };

    /// <summary>The CA and the worker's key are new.</summary>
    private void Interrupt()
    {
        var marks = Plan().Marks;
        _spec = _spec with { Access = NewAccess() };
        _hosts[s_worker] = Facts(2, 'c');
        foreach (var (host, mark) in marks)
            _hosts[host] = _hosts[host] with { Rotation = RotationMark.Parse($"{mark}") };
    }

    private Observation Seen() => new(_hosts, _nodes, "cluster");

    private RotationPlan Plan(RotatedKeys keys = RotatedKeys.All, DateTimeOffset? now = null) =>
        RotationPlan.Of(_spec, Seen(), keys, now ?? s_now);

    private void AssertRefused(string reason) => Assert.Contains(reason, Assert.Throws<CommandException>(() => Plan()).Message);
}
