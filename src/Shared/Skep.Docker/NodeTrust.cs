namespace Skep.Docker;

/// <summary>The labels that a join token gives its nodes. Only the leader writes them.</summary>
public static class NodeTrust
{
    public const string TokenLabel = "skep.token";
    public const string UntrustedLabel = "skep.untrusted";

    /// <summary>The node awaits approval.</summary>
    public const string PendingLabel = "skep.pending";

    /// <summary>The hostname that a node claims while it is not trusted.</summary>
    public const string HostnameLabel = "skep.claimed-hostname";

    /// <summary>An admin's label of a manager: the HOST or HOST:PORT at which untrusted nodes reach it.</summary>
    public const string PublicAddressLabel = "skep.public-address";

    /// <summary>The constraint of a service that runs only on untrusted nodes.</summary>
    public const string OptIn = $"node.labels.{UntrustedLabel}==true";

    public static readonly IReadOnlyList<string> Labels = [TokenLabel, UntrustedLabel, PendingLabel, HostnameLabel];

    public static bool IsUntrusted(IReadOnlyDictionary<string, string>? labels) => labels?.ContainsKey(UntrustedLabel) == true;

    public static bool IsPending(IReadOnlyDictionary<string, string>? labels) => labels?.ContainsKey(PendingLabel) == true;

    public static bool IsTrusted(IReadOnlyDictionary<string, string>? labels) =>
        labels is not { Count: > 0 } || !(IsUntrusted(labels) || IsPending(labels));

    /// <summary>Whether a service with these constraints has opted in to untrusted nodes.</summary>
    public static bool OptsIn(IEnumerable<string>? constraints) => Constraint.Of(constraints).Any(OptsIn);

    /// <summary>Whether a node with these labels is trusted enough for such a service.</summary>
    public static bool Suffices(IReadOnlyDictionary<string, string>? labels, IReadOnlyList<Constraint> constraints) =>
        IsTrusted(labels) || (!IsPending(labels) && constraints.Any(OptsIn));

    /// <summary>Only these two forms count, because a user who writes !=yes means the opposite.</summary>
    private static bool OptsIn(Constraint constraint) =>
        constraint.Label is (UntrustedLabel, "true", true) or (UntrustedLabel, "false", false);
}
