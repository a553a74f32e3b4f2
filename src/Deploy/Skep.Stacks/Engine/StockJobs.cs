using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Stock managers let the tasks of a removed job run on (seen with 20.10.24), but end those of an earlier run. So a job
/// gets a last run without tasks before it is removed.
/// </summary>
internal sealed class StockJobs(DeployContext context, Leases leases, TimeSpan timeout)
{
    private const string NoNode = "node.labels.skep.stopped-job==true";

    /// <summary>Returns when the managers have told the tasks to stop. Other services are left alone.</summary>
    /// <exception cref="CommandException">They have not done so in time.</exception>
    public async Task StopAsync(Types.Service service, CancellationToken cancellation)
    {
        if (!service.Spec.IsJob() || !await IsActiveAsync(service, cancellation))
            return;
        await leases.KeepAsync(cancellation);
        await context.Api.Services.UpdateAsync(service.ID, WithoutTasks, cancellation);
        for (var began = context.Clock.GetTimestamp(); await IsActiveAsync(service, cancellation); await leases.PauseAsync(cancellation))
        {
            if (context.Clock.GetElapsedTime(began) > timeout)
                throw new CommandException($"the job {service.Spec.Name} did not stop within {timeout.TotalSeconds:0} s");
            context.Progress.Waiting($"stopping {service.Spec.Name}");
        }
    }

    private static void WithoutTasks(Types.ServiceSpec spec)
    {
        if (spec.Mode.ReplicatedJob is { } replicated)
        {
            replicated.TotalCompletions = 0;
            return;
        }
        var placement = spec.TaskTemplate.Placement ??= new();
        placement.Constraints = [.. (placement.Constraints ?? []).Union([NoNode])];
    }

    /// <summary>Managers refuse to list the tasks of a service that is gone.</summary>
    private async Task<bool> IsActiveAsync(Types.Service job, CancellationToken cancellation) =>
        await context.Api.Services.FindAsync(job.ID, cancellation) is not null
        && (await context.Api.Tasks.ListAsync(cancellation, Filter.Service(job.ID)))
            .Any(task => task.IsWanted() && !task.HasEnded());
}
