namespace Skep.Planning.Projects;

/// <summary>Small questions about the names and mounts of a project's services.</summary>
public static class ProjectServices
{
    public static bool HasLabel(this Mount mount, string label) =>
        mount?.VolumeOptions?.Labels?.ContainsKey(label) == true;

    /// <summary>An admin also sees the objects of namespaces, where other projects may have the same name.</summary>
    public static bool IsInOtherNamespace(string name) => name?.Contains('@', StringComparison.Ordinal) == true;

    /// <summary>A service's name without its project.</summary>
    public static string ShortName(string project, string service) =>
        service?.StartsWith($"{project}_", StringComparison.Ordinal) == true
            ? service[$"{project}_".Length..]
            : service ?? "";
}
