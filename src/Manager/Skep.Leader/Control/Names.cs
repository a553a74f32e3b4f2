using System.Text.RegularExpressions;

namespace Skep.Leader.Control;

/// <summary>The rules for the names of objects.</summary>
internal static partial class Names
{
    /// <summary>For services and networks, whose names are host names in the cluster's DNS.</summary>
    public static void RequireDnsName(ClusterState state, Wire.Annotations? annotations)
    {
        var name = OwnPart(state, annotations);
        if (name.Length == 0)
            throw Refusals.InvalidArgument("meta: name must be provided");
        if (!DnsName().IsMatch(name))
            throw Refusals.InvalidArgument("name must be valid as a DNS name component");
        if (name.Length > 63)
            throw Refusals.InvalidArgument("name must be 63 characters or fewer");
    }

    /// <summary>For secrets and configs, whose names are file names.</summary>
    public static void RequireFileName(ClusterState state, Wire.Annotations? annotations)
    {
        var name = OwnPart(state, annotations);
        if (name.Length == 0)
            throw Refusals.InvalidArgument("name must be provided");
        if (name.Length > 64 || !FileName().IsMatch(name))
            throw Refusals.InvalidArgument("invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]");
    }

    public static bool AreSame(string a, string b) => a.Equals(b, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a refusal of one object may name another.</summary>
    public static bool Sees(Wire.Annotations refused, Wire.Annotations other) => refused.Namespace.Length == 0 || refused.Namespace == other.Namespace;

    /// <summary>The name without that of its namespace. If there is no such namespace, the "@" stays, which no rule allows.</summary>
    private static string OwnPart(ClusterState state, Wire.Annotations? annotations) =>
        annotations is null ? "" : state.Namespaces.ContainsKey(annotations.Namespace) ? Wire.FullName.Short(annotations.Name) : annotations.Name;

    [GeneratedRegex(@"^[a-zA-Z0-9](?:[a-zA-Z0-9_-]*[a-zA-Z0-9])?\z", RegexOptions.CultureInvariant)]
    private static partial Regex DnsName();

    [GeneratedRegex(@"^[a-zA-Z0-9](?:[a-zA-Z0-9_.-]*[a-zA-Z0-9])?\z", RegexOptions.CultureInvariant)]
    private static partial Regex FileName();
}
