using Skep.Planning;
using Skep.Planning.Volumes;

namespace Skep.Stacks.Engine;

/// <summary>Adds and removes the constraints of <see cref="UnprotectedHome"/>.</summary>
internal sealed class TaskHomes(DeployContext context, ProjectWriter writer, ClusterFacts cluster)
{
    private readonly List<ServiceStep> _held = [];

    /// <returns>The step with the constraint.</returns>
    public async Task<ServiceStep> HoldAsync(ServiceStep step, CancellationToken cancellation)
    {
        if (step.StaysOn is not { } node)
            return step;
        _held.Add(step);
        var held = step with { Spec = UnprotectedHome.With(step.Spec, node) };
        if (step is not { Action: ServiceAction.Update, RestartsTasks: true, Present: { } present })
            return held;
        // The managers' own rollback returns to this spec.
        await writer.UpdateAsync(present, UnprotectedHome.With(present.Spec, node), restartsTasks: false, cluster, cancellation);
        return held with { Present = await context.Api.Services.GetAsync(present.ID, cancellation) };
    }

    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        // Twice, or docker service rollback would bring the constraint back.
        foreach (var step in _held.SelectMany(step => new[] { step, step }))
        {
            if (await context.Api.Services.FindAsync(step.Name, cancellation) is { } service)
                await writer.UpdateAsync(service, UnprotectedHome.Without(service.Spec, step.StaysOn!), restartsTasks: false, cluster, cancellation);
        }
        _held.Clear();
    }
}
