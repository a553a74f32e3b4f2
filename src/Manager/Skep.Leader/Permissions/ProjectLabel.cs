using Skep.Docker;
using Skep.Wire;

namespace Skep.Leader.Permissions;

/// <summary>Reads which project an object belongs to.</summary>
public static class ProjectLabel
{
    /// <returns>The name within its namespace; null if no label names a project.</returns>
    public static string? Of(Annotations annotations) =>
        (annotations.Label(DockerLabels.Stack) ?? annotations.Label(RecordLabels.RunProject)
            ?? annotations.Label(RecordLabels.Project)) is { } name ? FullName.Short(name) : null;
}
