using Grpc.Core;

namespace Skep.Wire;

/// <summary>Attaches the caller's identity to a gRPC call, after its certificate was checked.</summary>
public static class CallerIdentity
{
    private static readonly object Key = new();

    /// <summary>Returns the calling node. Its certificate, role and membership were checked before the call reached the service.</summary>
    /// <exception cref="RpcException">PermissionDenied: the call came without a certificate of this cluster.</exception>
    public static NodeIdentity GetNode(this ServerCallContext context) =>
        context.FindNode() ?? throw new RpcException(new Status(StatusCode.PermissionDenied, "no client certificates in request"));

    /// <summary>Like <see cref="GetNode"/>, but returns null when the call has no certificate of this cluster. Only calls of new nodes get so far.</summary>
    public static NodeIdentity? FindNode(this ServerCallContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.UserState.TryGetValue(Key, out var node) ? (NodeIdentity)node : null;
    }

    /// <summary>Stores the caller's identity. Only the code that checks certificates calls this.</summary>
    public static void SetNode(this ServerCallContext context, NodeIdentity node)
    {
        ArgumentNullException.ThrowIfNull(context);
        context.UserState[Key] = node;
    }
}
