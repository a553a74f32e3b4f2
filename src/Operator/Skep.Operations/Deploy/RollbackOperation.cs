using Skep.Client;
using Skep.Operations.GitOps;
using Skep.Operations.Projects;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Stacks.Engine;

namespace Skep.Operations.Deploy;

/// <summary>Deploys an earlier release of a project.</summary>
public static class RollbackOperation
{
    private const int CommitLength = 7;

    /// <param name="release">Null for the previous one.</param>
    /// <returns>The plan that was carried out, or in a dry run would be.</returns>
    public static async Task<DeployPlan> RunAsync(
        OperationContext context, string project, int? release, DeployOptions options, CancellationToken cancellation)
    {
        using var api = context.Connect();
        await ProjectContext.RequireAccessAsync(api, project, cancellation);
        var printer = new PlanPrinter(context) { MoreLines = await NotesAsync(api, project, cancellation) };
        var engine = await ProjectContext.EngineOfAsync(context, api, printer, cancellation);
        options = options with { Approve = (plan, _) => Task.FromResult(context.Proceed(isDryRun: false, asks: !plan.IsEmpty)) };
        var done = await engine.RollBackAsync(project, release, options, cancellation);
        if (!options.IsDryRun && !done.IsEmpty)
            printer.Report($"Rolled {project} back to release {done.Restores!.Number}, as release {done.Number}");
        return done;
    }

    public static string ShortCommit(Release release) => release.Commit[..Math.Min(release.Commit.Length, CommitLength)];

    /// <summary>Gives the lines that follow the plan of a rollback.</summary>
    internal static async Task<Func<DeployPlan,
        IEnumerable<string>>> NotesAsync(DockerApi api, string project, CancellationToken cancellation)
    {
        var followed = await FollowedRepositories.OfProjectAsync(api, project, cancellation);
        return plan => LinesAfter(plan, followed);
    }

    private static IEnumerable<string> LinesAfter(DeployPlan plan, Wire.FollowedRepository? followed)
    {
        var target = plan.Restores!;
        yield return plan.IsEmpty
            ? $"It runs release {target.Number} already. To choose another: skep releases {plan.Project}"
            : $"This restores release {target.Number}{(target.Commit.Length > 0 ? $" (commit {ShortCommit(target)})" : "")}.";
        if (followed is not null)
        {
            yield return $"warning: GitOps deploys {plan.Project} from {followed[Wire.FollowedRepository.AddressLabel]}, "
                + "so the next commit that changes the project ends this rollback. "
                + $"Push a fix, or run: skep deploy --pause {followed.Name}";
        }
    }
}
