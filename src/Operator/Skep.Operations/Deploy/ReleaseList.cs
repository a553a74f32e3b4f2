using Skep.Client;
using Skep.Operations.Projects;
using Skep.Planning.Releases;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Operations.Deploy;

/// <summary>The rows of skep releases.</summary>
public static class ReleaseList
{
    /// <param name="name">A project, or PROJECT@NAMESPACE as an admin sees it; null for the latest release of every project.</param>
    public static async Task<IReadOnlyList<(Release Release, ReleaseHistory History)>> ReadAsync(
        OperationContext context, string? name, CancellationToken cancellation)
    {
        var (project, space) = name?.Split('@') is [var own, var suffix] ? (own, suffix) : (name, context.Namespace);
        using var api = (context with { Namespace = space }).Connect();
        await ProjectContext.RequireAccessAsync(api, project, cancellation);
        var engine = new DeployEngine(new(api, context.Clock, new LineProgress(context.Errors.WriteLine)));
        var rows = new List<(Release, ReleaseHistory)>();
        foreach (var one in project is null ? await new ReleaseStore(api).ProjectsAsync(cancellation) : [project])
        {
            var history = await engine.ReleasesAsync(one, cancellation);
            rows.AddRange(history.All.TakeLast(project is null ? 1 : int.MaxValue).Select(release => (release, history)));
        }
        return project is not null && rows.Count == 0
            ? throw new CommandException($"project {name} has no releases. See: skep releases --all")
            : rows;
    }
}
