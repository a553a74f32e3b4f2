namespace Skep.Security.Managers;

/// <summary>The refusal of a caller that no longer belongs to the cluster. People read the sentence, and other skepds a field in the answer's trailers.</summary>
public static class Removal
{
    private const string Field = "skep-removed";

    /// <summary>Managers of earlier builds send the sentence alone.</summary>
    private const string Sentence = "was removed from swarm";

    /// <summary>Marks the answer to a call, and returns the reason for the refusal.</summary>
    public static string Of(ServerCallContext call, string nodeId)
    {
        ArgumentNullException.ThrowIfNull(call);
        call.ResponseTrailers.Add(Field, "1");
        return $"Permission denied: node {nodeId} {Sentence}";
    }

    /// <summary>Whether a manager's refusal says that the caller no longer belongs to the cluster.</summary>
    public static bool IsIn(RpcException refusal)
    {
        ArgumentNullException.ThrowIfNull(refusal);
        return refusal.StatusCode == StatusCode.PermissionDenied && (refusal.Trailers.Get(Field) is not null || refusal.Status.Detail.Contains(Sentence, StringComparison.Ordinal));
    }
}
