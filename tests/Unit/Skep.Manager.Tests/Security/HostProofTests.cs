using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Skep.Security.Managers;
using Skep.Wire;
using Xunit;
using Task = System.Threading.Tasks.Task;

namespace Skep.UnitTests.Security;

/// <summary>Whoever has a worker token can run a skepd that stands by; a manager it becomes only beside an engine whose key it can use.</summary>
public sealed class HostProofTests
{
    [Fact]
    public async Task A_stranger_cannot_claim_another_host()
    {
        await using var cluster = await TestCluster.StartAsync();
        var host = await cluster.JoinAsync();
        var own = await cluster.JoinAsync();
        var (id, channel) = await StandByAsync(cluster);
        using var _ = channel;
        var claims = new[] { [], RandomNumberGenerator.GetBytes(64), HostProof.Make(KeyOf(own), id, host.Identity.NodeId), HostProof.Make(KeyOf(host), "another", host.Identity.NodeId) };
        foreach (var proof in claims)
        {
            var refused = await Assert.ThrowsAsync<RpcException>(() => ReportAsync(channel, host.Identity.NodeId, proof));
            Assert.Equal(StatusCode.PermissionDenied, refused.StatusCode);
        }
        Assert.Equal("", cluster.Store.Read(state => state.Managers[id].NodeId));
        await cluster.Log.ExpectAsync("Warning", "has not proved that it runs on the host", host.Identity.NodeId);

        await ReportAsync(channel, host.Identity.NodeId, HostProof.Make(KeyOf(host), id, host.Identity.NodeId));
        Assert.Equal((host.Identity.NodeId, true), cluster.Store.Read(state => (state.Managers[id].NodeId, state.Managers[id].HostProven)));
    }

    [Fact]
    public void The_key_is_read_as_engines_keep_it()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var pem = key.ExportPkcs8PrivateKeyPem().Replace("-----BEGIN PRIVATE KEY-----\n", "-----BEGIN PRIVATE KEY-----\nkek-version: 0\n\n", StringComparison.Ordinal);
        Assert.Equal(64, HostProof.Make(pem, "m", "n").Length);
        Assert.Throws<CryptographicException>(() => HostProof.Make("nonsense", "m", "n"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("10.0.0.1")]
    [InlineData("somewhere:2377")]
    public async Task An_address_that_is_none_is_refused(string address)
    {
        await using var cluster = await TestCluster.StartAsync();
        var refused = await Assert.ThrowsAsync<RpcException>(() => StandByAsync(cluster, address));
        Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
    }

    private static async Task<(string Id, Grpc.Net.Client.GrpcChannel Channel)> StandByAsync(TestCluster cluster, string address = "10.0.0.9:2377")
    {
        using var newcomer = ClusterChannel.Unverified(cluster.Address);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var joined = await new Managers.ManagersClient(newcomer).JoinAsync(new JoinRequest { Token = cluster.WorkerToken, Addr = address, Csr = NodeSigningRequest.Create(key) });
        var credentials = new NodeCredentials(joined.Certificate.Span, key, ClusterRoots.Parse(joined.Roots.Span));
        return (joined.ManagerId, ClusterChannel.ForNode(cluster.Address, credentials, cluster.Time));
    }

    private static async Task ReportAsync(ChannelBase channel, string nodeId, byte[] proof) =>
        await new Managers.ManagersClient(channel).ReportAsync(new ReportRequest { NodeId = nodeId, Addr = "10.0.0.9:2377", HostProof = ByteString.CopyFrom(proof) });

    private static string KeyOf(NodeCredentials node) => node.Certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();
}
