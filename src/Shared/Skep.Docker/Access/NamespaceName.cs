using System.Text.RegularExpressions;

namespace Skep.Docker.Access;

/// <summary>The names that a namespace can be created with.</summary>
public static partial class NamespaceName
{
    /// <summary>"common" is reserved: it stands for the nodes that belong to no namespace.</summary>
    public static bool IsValid(string name) => Pattern().IsMatch(name) && name != "common";

    [GeneratedRegex(@"^[a-z0-9](?:[a-z0-9-]{0,22}[a-z0-9])?\z", RegexOptions.CultureInvariant)]
    private static partial Regex Pattern();
}
