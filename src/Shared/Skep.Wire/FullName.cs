namespace Skep.Wire;

/// <summary>
/// The names of objects in the whole cluster: what namespace team-a calls web is web@team-a. No other name may have an "@", so a name says whose its object is. Objects outside of
/// all namespaces have the namespace "".
/// </summary>
public static class FullName
{
    /// <summary>On a node: the namespace that it is to belong to. On a container: the namespace of its service.</summary>
    public const string Label = "skep.namespace";

    /// <summary>"true" on a service outside of the namespaces: it runs on their nodes too, as agents must.</summary>
    public const string EverywhereLabel = "skep.everywhere";

    public static string Of(string name, string space) => space.Length == 0 ? name : $"{name}@{space}";

    public static string NamespaceOf(string name) => name.LastIndexOf('@') is >= 0 and var at ? name[(at + 1)..] : "";

    /// <summary>The name within its namespace.</summary>
    public static string Short(string name) => name.LastIndexOf('@') is >= 0 and var at ? name[..at] : name;

    /// <summary>Whether an object is in a namespace, which is not "".</summary>
    public static bool IsIn(string name, string space) => name.Length > space.Length && name[^(space.Length + 1)] == '@' && name.EndsWith(space, StringComparison.Ordinal);

    /// <summary>What an engine calls a network. The name is part of host names there, and no network outside of the namespaces has a dot in it.</summary>
    public static string OnEngines(NetworkSpec network) => network.Ingress ? Short(network.Annotations.Name) : network.Annotations.Name.Replace('@', '.');

    /// <summary>How the names of a namespace's volumes begin. It is no ending, since a name may be a template.</summary>
    public static string VolumesOf(string space) => $"ns.{space}.";

    /// <summary>Splits the name that a volume has on the engines; null if it belongs to no namespace.</summary>
    public static (string Namespace, string Volume)? OwnerOfVolume(string name) =>
        name.Split('.', 3) is ["ns", { Length: > 0 } space, var volume] ? (space, volume) : null;
}

public partial class Annotations
{
    /// <summary>See <see cref="FullName"/>.</summary>
    public string Namespace => FullName.NamespaceOf(Name);
}
