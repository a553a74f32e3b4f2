namespace Skep.Security;

/// <summary>Who may make a call on the cluster port.</summary>
public enum CallRole
{
    /// <summary>Only managers. This is also the role for calls that are not listed.</summary>
    Manager,

    /// <summary>
    /// Raft members, even managers that this one does not know yet: a member that lags behind learns of new managers only from their messages. A manager that was
    /// demoted or removed may call until it has left the Raft group. Raft checks each message on its own.
    /// </summary>
    RaftMember,

    /// <summary>Every node of the cluster.</summary>
    Node,

    /// <summary>Any caller, because a new node has no certificate yet. The call itself asks for a token.</summary>
    Anyone,
}

/// <summary>The table of the role that each call needs, as in SwarmKit.</summary>
public static class CallRoles
{
    private const string Package = "/docker.swarmkit.v1.";

    private const string RaftPackage = "/skep.raft.v1.";

    private const string ManagersPackage = "/skep.managers.v1.";

    private static readonly Dictionary<string, CallRole> Services = new(StringComparer.Ordinal)
    {
        ["NodeCA"] = CallRole.Anyone,
        ["Dispatcher"] = CallRole.Node,
        ["LogBroker"] = CallRole.Node,
        ["ResourceAllocator"] = CallRole.Node,
    };

    private static readonly Dictionary<string, CallRole>.AlternateLookup<ReadOnlySpan<char>> ServicesBySpan =
        Services.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The role that a call needs. A call that is not known here is for managers only.</summary>
    /// <param name="method">The full name of the method: /package.Service/Method.</param>
    public static CallRole Of(string method)
    {
        ArgumentNullException.ThrowIfNull(method);
        if (method is Package + "CA/GetRootCACertificate" or ManagersPackage + "Managers/Join")
            return CallRole.Anyone;
        if (method.StartsWith(RaftPackage, StringComparison.Ordinal))
            return CallRole.RaftMember;
        // The service itself refuses callers that are neither a manager nor a standby.
        if (method.StartsWith(ManagersPackage, StringComparison.Ordinal))
            return CallRole.Node;
        // The leader answers only a volume's own hosts.
        if (method.StartsWith("/skep.replicas.v1.Replicas/", StringComparison.Ordinal))
            return CallRole.Node;
        if (!method.StartsWith(Package, StringComparison.Ordinal) || method.IndexOf('/', Package.Length) is var end && end < 0)
            return CallRole.Manager;
        return ServicesBySpan.TryGetValue(method.AsSpan(Package.Length..end), out var role) ? role : CallRole.Manager;
    }
}
