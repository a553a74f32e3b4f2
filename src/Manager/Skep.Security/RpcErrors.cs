namespace Skep.Security;

internal static class RpcErrors
{
    public static RpcException NoCluster() => new(new Status(StatusCode.Unavailable, "this manager has no cluster yet"));
}
