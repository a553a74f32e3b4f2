using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Deploys projects and rolls them back: observe, plan, lock, apply, wait, and undo after a failure.</summary>
public sealed class DeployEngine(DeployContext context)
{
    /// <returns>The plan that was carried out, or in a dry run would be.</returns>
    /// <exception cref="DeployRefusedException">The plan has refusals.</exception>
    /// <exception cref="DeployFailedException">It has failed after its first write.</exception>
    public Task<DeployPlan> DeployAsync(Deployment deployment, DeployOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        ArgumentNullException.ThrowIfNull(options);
        return RunAsync(deployment.Name, deployment.IsAddon ? "a skep command" : "skep deploy", options,
            loop => loop.PlanAsync(deployment, restores: null, cancellation), cancellation);
    }

    /// <summary>Deploys an earlier successful release.</summary>
    /// <param name="release">Its number; null for the default of <see cref="ReleaseHistory.RollbackTarget"/>.</param>
    /// <inheritdoc cref="DeployAsync"/>
    public Task<DeployPlan> RollBackAsync(string project, int? release, DeployOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        return RunAsync(project, "skep rollback", options, async loop =>
        {
            var target = TargetOf(await HistoryAsync(project, cancellation), project, release);
            return await loop.PlanAsync(target.Content!, target, cancellation);
        }, cancellation);
    }

    /// <summary>
    /// Includes the releases that the next deployment records for what docker stack deploy or 0.2.0 has deployed.
    /// </summary>
    public async Task<ReleaseHistory> ReleasesAsync(string project, CancellationToken cancellation)
    {
        await using var leases = new Leases(context, "");
        var history = await HistoryAsync(project, cancellation);
        if (await leases.HolderAsync(project, cancellation) is not null)
            return history;
        static Release Ended(Release release) =>
            release.Outcome == Release.Deploying ? release with { Outcome = Release.Interrupted } : release;
        return new(history.All.Select(Ended)) { IsRemoved = history.IsRemoved };
    }

    /// <inheritdoc cref="ReleaseHistory.RollbackTarget" path="/summary"/>
    public static Release TargetOf(ReleaseHistory history, string project, int? release)
    {
        try
        {
            return history.RollbackTarget(project, release);
        }
        catch (InvalidDataException e)
        {
            throw new CommandException(e.Message);
        }
    }

    private async Task<ReleaseHistory> HistoryAsync(string project, CancellationToken cancellation)
    {
        var nothing = new Deployment { Name = project, Networks = [], Configs = [], Secrets = [], Services = [], Findings = [] };
        var cluster = await new ClusterReader(context, project).ReadAsync(nothing, cancellation);
        return new([.. cluster.Releases.All, .. Adoption.ReleasesOf(project, cluster)]) { IsRemoved = cluster.Services.Count == 0 };
    }

    private async Task<DeployPlan> RunAsync(
        string project, string activity, DeployOptions options, Func<PlanLoop, Task<(DeployPlan, ClusterFacts)>> planAsync,
        CancellationToken cancellation)
    {
        List<IPreparation> begun = [];
        try
        {
            return await PlanAndApplyAsync(project, activity, options, planAsync, begun, cancellation);
        }
        catch (Exception e) when (e is not (DeployFailedException { IsDeployed: true } or DeployFailedException { HasLostLease: true }))
        {
            foreach (var preparation in begun.Distinct().Reverse())
                await preparation.UndoAsync();
            throw;
        }
    }

    private async Task<DeployPlan> PlanAndApplyAsync(
        string project, string activity, DeployOptions options, Func<PlanLoop, Task<(DeployPlan, ClusterFacts)>> planAsync,
        List<IPreparation> begun, CancellationToken cancellation)
    {
        await using var leases = new Leases(context, activity);
        var registries = new Registries(context);
        var loop = new PlanLoop(context, project, options, leases, registries);
        var holder = options.IsProjectLocked ? null : await leases.HolderAsync(project, cancellation);
        if (holder is not null && options.IsDryRun)
            context.Progress.Report($"note: {holder} is changing {project}, so this plan may be outdated");
        else if (holder is not null)
            await leases.WaitForProjectAsync(project, options.Timeout, cancellation);

        // The user may take long to answer, so the plan is made again under the leases.
        for (DeployPlan? approved = null; ;)
        {
            var (plan, cluster) = await planAsync(loop);
            var isFinal = true;
            if (approved?.IsSameAs(plan) != true || plan.Refusals.Any())
            {
                // Nothing renews them while the user is asked.
                await leases.ReleaseAsync();
                if (approved is not null)
                    context.Progress.Report($"{project} has changed meanwhile. The new plan:");
                await ShowAsync(plan, options.Preparations, cancellation);
                foreach (var service in loop.Paused)
                    context.Progress.Report($"note: skep volume has stopped {service.Spec.Name}, which is started again first");
                if (options.IsDryRun)
                    return plan;
                await options.Approve(plan, cancellation);
                foreach (var preparation in options.Preparations)
                {
                    begun.Add(preparation);
                    await preparation.RunAsync(plan, cancellation);
                }
                if (plan is { IsEmpty: true, HasRecords: false } && loop.Paused.Count == 0
                    && (options.KeepReleases ?? cluster.Releases.Latest?.Keep) == cluster.Releases.Latest?.Keep)
                {
                    // Otherwise every later command would wait for an expired lease again.
                    if (holder is not null)
                        await leases.LockProjectAsync(project, options.Timeout, cancellation);
                    return plan with { Number = cluster.Releases.Current?.Number ?? 0 };
                }
                (approved, isFinal) = (plan, false);
            }
            isFinal &= !await loop.ResumeAsync(cancellation);
            if (await LockAsync(leases, plan, options, cancellation) || !isFinal)
                continue;
            var departures = new DepartureRun(context, plan, options, leases);
            try
            {
                return await new ReleaseRun(context, plan, cluster, options, leases, registries, departures).RunAsync(cancellation);
            }
            finally
            {
                await departures.StampAsync(cancellation);
            }
        }
    }

    /// <exception cref="CommandException">The plan or a preparation is refused.</exception>
    private async Task ShowAsync(DeployPlan plan, IReadOnlyList<IPreparation> preparations, CancellationToken cancellation)
    {
        List<string> lines = [];
        foreach (var preparation in plan.Refusals.Any() ? [] : preparations)
            lines.AddRange(await preparation.PlanAsync(plan, cancellation));
        context.Progress.Planned(plan);
        if (plan.Refusals.Any())
            throw new DeployRefusedException(plan);
        lines.ForEach(context.Progress.Report);
    }

    /// <returns>Whether a lease was not held before, so that the cluster may have changed.</returns>
    private static async Task<bool> LockAsync(Leases leases, DeployPlan plan, DeployOptions options, CancellationToken cancellation)
    {
        try
        {
            await leases.KeepAsync(cancellation);
        }
        catch (LeaseLostException)
        {
            await leases.ReleaseAsync();
        }
        var started = plan.Services.Where(step => step.IsChange).SelectMany(step => step.Wanted.DataNames).ToHashSet();
        var volumes = plan.Volumes.Where(volume => volume.ChangesRecord || volume.IsUntried || started.Contains(volume.Name))
            .Select(volume => volume.Name).Union(plan.FileMoves.Select(move => move.From.Source))
            .Union(plan.Replicas.Select(step => step.Volume));
        return (!options.IsProjectLocked && await leases.LockProjectAsync(plan.Project, options.Timeout, cancellation))
            | await leases.LockVolumesAsync(volumes, options.Timeout, cancellation);
    }
}
