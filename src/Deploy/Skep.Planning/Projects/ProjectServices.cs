using Skep.Planning.Specs;

namespace Skep.Planning.Projects;

/// <summary>Tells the services of a Compose file from those that Skep adds to the project.</summary>
public static class ProjectServices
{
    /// <summary>On a service that copies shipped files to the nodes: the service that mounts them.</summary>
    public const string FilesForLabel = "skep.files.for";

    /// <summary>On a volume with shipped files: the project. The next deployment can create it again.</summary>
    public const string FilesLabel = "skep.files";

    /// <summary>On the volume for an image's VOLUME, which has no record.</summary>
    public const string UnprotectedLabel = "skep.unprotected";

    /// <summary>On a one-shot service that has exited with 0, and was scaled to 0.</summary>
    public const string CompletedLabel = "skep.completed";

    public static bool IsCompanion(this ServiceSpec spec) => spec?.Labels?.ContainsKey(FilesForLabel) == true;

    public static bool IsCompleted(this ServiceSpec spec) =>
        spec?.Labels?.GetValueOrDefault(CompletedLabel) == "true" && spec.Replicas() == 0;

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
