using Grpc.Core;
using Skep.Log.Transport;
using Xunit;
using Task = System.Threading.Tasks.Task;
using ClusterChannel = Skep.Wire.ClusterChannel;

namespace Skep.UnitTests.Security;

public sealed class RefusedStreamTests
{
    /// <summary>The refusal may come before, while or after the caller says what he has to say.</summary>
    [Fact]
    public async Task Whoever_may_not_send_is_told_so_whenever_he_is_refused()
    {
        await using var cluster = await TestCluster.StartAsync();
        var worker = await cluster.JoinAsync();
        for (var i = 0; i < 300; i++)
        {
            using var channel = ClusterChannel.ForNode(cluster.Address, worker, cluster.Time);
            using var call = new Skep.Log.Transport.Raft.RaftClient(channel).Send(deadline: DateTime.UtcNow.AddSeconds(10));
            try
            {
                await call.RequestStream.WriteAsync(new RaftMessages { Messages = { new RaftMessage { Type = 4, From = 1, To = 2, Term = 3 } } });
                await call.RequestStream.CompleteAsync();
            }
            catch (Exception e) when (e is RpcException or InvalidOperationException or IOException)
            {
                // Refused already.
            }
            var refused = await Assert.ThrowsAsync<RpcException>(async () => await call.ResponseAsync);
            Assert.True(refused.StatusCode == StatusCode.PermissionDenied, $"{i}: {refused.Status}");
        }
    }
}
