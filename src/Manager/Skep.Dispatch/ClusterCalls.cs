using System.Net;

namespace Skep.Dispatch;

/// <summary>Helpers for the services of the cluster port.</summary>
internal static class ClusterCalls
{
    /// <summary>The caller's IP address without port; empty when there is no connection.</summary>
    public static string PeerAddress(this ServerCallContext context)
    {
        // ipv4:10.0.0.1:50000 or ipv6:[fd00::1]:50000
        var peer = context.Peer;
        return IPEndPoint.TryParse(peer.AsSpan(peer.IndexOf(':', StringComparison.Ordinal) + 1), out var address) ? address.Address.ToString() : "";
    }

    /// <summary>Returns the leader's answer, or throws its refusal as an error that engines understand.</summary>
    public static async Task<T> OrRefusalAsync<T>(this Task<T> answer)
    {
        try
        {
            return await answer;
        }
        catch (ControlException e)
        {
            throw e.ToRpc();
        }
    }

    /// <summary>Waits until this manager has applied everything that is committed now, for calls that must not be answered from a state that lags.</summary>
    /// <exception cref="RpcException">Unavailable: no leader answered in time. The caller may try again, here or at another manager.</exception>
    public static async Task CatchUpAsync(this IManager manager, DispatchOptions options, TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            using var patience = new CancellationTokenSource(options.BarrierPatience, time);
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
            await manager.ReadBarrierAsync(ended.Token).OrCancelledAsync(ended.Token);
        }
        catch (ControlException e)
        {
            throw e.ToRpc();
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this manager cannot reach the leader; try another one"));
        }
    }
}
