using Skep.Compose.Model;

namespace Skep.Operations.Sources;

/// <summary>A project as Compose has read it on this machine.</summary>
/// <param name="Options">Those of docker compose that choose files, profiles and variables.</param>
/// <param name="Variables">The values of the variables that configs and secrets name, as Compose sees them.</param>
/// <param name="Warnings">Those of Compose.</param>
internal sealed record ComposeProject(
    Project Project,
    ProjectSources Sources,
    IReadOnlyList<string> Options,
    IReadOnlyDictionary<string, string> Variables,
    IReadOnlyList<string> Warnings)
{
    public void ReportWarnings(OperationContext context)
    {
        foreach (var warning in Warnings)
            context.Errors.WriteLine($"docker compose: {warning}");
    }
}
