using Skep.Leader.Certificates;
using Skep.Security;
using Skep.State;
using Skep.Wire;
using Xunit;
using NodeState = Skep.Wire.NodeStatus.Types.State;

namespace Skep.UnitTests.Leader.Certificates;

public sealed class ExpiredNodesRuleTests
{
    private readonly LoopHarness _harness = new(() => [new ExpiredNodesRule()]);

    [Fact]
    public void A_node_that_is_off_for_longer_than_its_certificate_says_how_it_comes_back()
    {
        using var root = RootCertificateAuthority.Create(_harness.Now);
        using var key = System.Security.Cryptography.ECDsa.Create(System.Security.Cryptography.ECCurve.NamedCurves.nistP256);
        foreach (var id in (string[])["off", "back", "up"])
        {
            _harness.AddNode(id);
            var node = _harness.State.Nodes[id].Clone();
            node.Certificate = new Certificate { Certificate_ = root.Sign(new System.Security.Cryptography.X509Certificates.PublicKey(key), new NodeIdentity(id, NodeRole.Worker, "cluster"), TimeSpan.FromHours(1), _harness.Now) };
            _harness.Emit(new Mutation { PutNode = new PutNode { Node = node } });
        }
        Set("off", NodeState.Down, "heartbeat failure");
        Set("back", NodeState.Down, "heartbeat failure");
        _harness.Advance(TimeSpan.FromMinutes(50));
        Set("back", NodeState.Ready, "");
        Assert.Equal("heartbeat failure", _harness.State.Nodes["off"].Status.Message);
        _harness.Advance(TimeSpan.FromMinutes(20));
        Assert.Contains("its certificate expired at 2026-01-01 0", _harness.State.Nodes["off"].Status.Message, StringComparison.Ordinal);
        Assert.All((string[])["back", "up"], id => Assert.Equal((NodeState.Ready, ""), (_harness.State.Nodes[id].Status.State, _harness.State.Nodes[id].Status.Message)));
    }

    private void Set(string id, NodeState state, string message) => _harness.Emit(new Mutation { SetNodeStatus = new SetNodeStatus { NodeId = id, State = state, Message = message } });
}
