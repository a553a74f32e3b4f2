using Skep.Client;
using Skep.Operations.Data;
using Skep.Operations.GitOps;
using Skep.Operations.Projects;
using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Stacks.Engine;
using Skep.Volumes.Restoring;

namespace Skep.Operations.Deploy;

/// <summary>The data that a rollback restores.</summary>
/// <param name="Choice">Null for the last snapshot of the release.</param>
/// <param name="Volumes">Empty for all that the project owns.</param>
/// <param name="Image">That of the helpers; null for the system image.</param>
public sealed record RollbackData(SnapshotChoice? Choice, IReadOnlyList<string> Volumes, string? Image);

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
        options = options with
        {
            Volumes = await VolumeSession.AccessAsync(context, api, options, cancellation),
            Approve = (plan, _) =>
            {
                release = plan.Restores!.Number;
                return Task.FromResult(context.Proceed(isDryRun: false, asks: !plan.IsEmpty));
            },
        };
        try
        {
            var done = await engine.RollBackAsync(project, release, options, cancellation);
            if (!options.IsDryRun && !done.IsEmpty)
                printer.Report($"Rolled {project} back to release {done.Restores!.Number}, as release {done.Number}");
            return done;
        }
        catch (DeployFailedException e) when (e.HasCrashedOnData && !cancellation.IsCancellationRequested)
        {
            throw new DeployFailedException($"{e.Message.TrimEnd('.')}. If release {release} cannot read the present data, "
                + "an admin can also restore that release's last backup, which lacks what was written since: "
                + $"skep rollback {project} --to {release} --with-data")
            {
                Details = e.Details,
                Differences = e.Differences,
            };
        }
    }

    /// <summary>Also restores the project's volumes. See <see cref="DataRollback.RunAsync"/>.</summary>
    public static async Task<(DeployPlan Plan, IReadOnlyList<VolumeResult> Data)> WithDataAsync(
        OperationContext context, string project, int? release, RollbackData data, DeployOptions options, CancellationToken cancellation)
    {
        using var api = context.Connect();
        var session = new VolumeSession(context, api, new() { Image = data.Image, Timeout = options.Timeout, IsDryRun = options.IsDryRun });
        await session.CheckRoleAsync(isForProjects: false, cancellation);
        await session.ResumeInterruptedAsync([project], cancellation);
        var notes = await NotesAsync(api, project, cancellation);
        var printer = new PlanPrinter(context) { MoreLines = plan => plan.IsEmpty ? [] : notes(plan) };
        var deploy = await ProjectContext.WithUserAsync(session.Context.Deploy with { Progress = printer }, cancellation);
        var volumes = session.Context with { Deploy = deploy };
        options = options with { Approve = (_, _) => Task.FromResult(context.Proceed(isDryRun: false)) };
        var rollback = new DataRollback(volumes, project, options) { Volumes = data.Volumes };
        var (done, restores, result) = await rollback.RunAsync(release, data.Choice, cancellation);
        if (!options.IsDryRun)
            printer.Report($"Rolled {project} and its data back to release {done.Restores!.Number}, as release {done.Number}");
        return (done, [.. restores.Select(restore => new VolumeResult.Restored(restore, result, restore.Lost(volumes.Now)))]);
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
            ? $"{plan.Project} runs release {target.Number} already. To choose another: skep releases {plan.Project}"
            : $"This restores release {target.Number}{(target.Commit.Length > 0 ? $" (commit {ShortCommit(target)})" : "")}.";
        if (followed is not null)
        {
            yield return $"warning: GitOps deploys {plan.Project} from {followed[Wire.FollowedRepository.AddressLabel]}, "
                + "so the next commit that changes the project ends this rollback. "
                + $"Push a fix, or run: skep deploy --pause {followed.Name}";
        }
    }
}
