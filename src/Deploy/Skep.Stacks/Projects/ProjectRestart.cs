using Skep.Planning;
using Skep.Planning.Databases;
using Skep.Planning.Projects;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;
using Skep.Stacks.Records;

namespace Skep.Stacks.Projects;

/// <summary>Replaces the tasks of services, in their update order. It records no release, since no setting changes.</summary>
public sealed class ProjectRestart(DeployContext context, string project)
{
    /// <inheritdoc cref="RestartPlan.Of"/>
    /// <returns>The plan that was carried out, or in a dry run would be.</returns>
    /// <exception cref="CommandException">A service cannot be restarted, or does not become ready.</exception>
    public async Task<DeployPlan> RunAsync(
        IReadOnlyCollection<string> names, DeployOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        await using var leases = new Leases(context, "skep restart");
        if (!options.IsDryRun)
            await leases.LockProjectAsync(project, options.Timeout, cancellation);
        var reader = new ClusterReader(context, project);
        var nothing =
            new Deployment { Name = project, Networks = [], Configs = [], Secrets = [], Services = [], Findings = [] };
        var cluster = await reader.ReadAsync(nothing, cancellation);
        names = RestartPlan.WithDependents(names, cluster);
        if (!options.IsDryRun)
        {
            var volumes = cluster.Services
                .Where(service => names.Count == 0 || names.Contains(service.Spec.Name))
                .SelectMany(service => service.Spec.RecordedVolumes());
            await leases.LockVolumesAsync(volumes, options.Timeout, cancellation);
            cluster = await reader.ReadAsync(nothing, cancellation);
        }

        cluster = await reader.WithAllNodesAsync(cluster, cancellation);
        var plan = RestartPlan.Of(project, names, cluster);
        if (plan.Refusals.FirstOrDefault() is { } refusal)
            throw new CommandException($"cannot restart {refusal.Place}: {refusal.Text}");
        if (plan.Services.Count == 0)
            throw new CommandException($"{project} has no running services. See: skep ps -p {project}");
        foreach (var step in plan.Services)
        {
            foreach (var mount in DatabaseFiles.InUseBy(step.Spec))
                context.Progress.Report($"warning: {DatabaseFiles.Warning(step.Name, mount)}");
        }
        if (!options.IsDryRun)
        {
            if (cluster.Releases.Latest is { Outcome: Release.Deploying } killed)
            {
                context.Progress.Report($"warning: release {killed.Number} of {project} was interrupted. After this restart, the leader "
                    + $"does not roll it back: deploy again, or run: skep rollback {project}");
            }
            var writer = new ProjectWriter(context, project, leases, new Registries(context));
            var rollout = new Rollout(context, plan, cluster, writer, leases, options.Timeout);
            try
            {
                await rollout.RunAsync(cancellation);
            }
            finally
            {
                await rollout.ReleaseHomesAsync();
            }
        }
        return plan;
    }
}
