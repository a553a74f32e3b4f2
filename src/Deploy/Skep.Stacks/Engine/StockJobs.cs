using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Stock managers let the tasks of a removed job run on (seen with 20.10.24), but end those of an earlier run. So a job
/// gets a last run without tasks before it is removed.
/// </summary>
internal sealed class StockJobs(DeployContext context, Leases leases, TimeSpan timeout)
{
    /// <summary>Returns when the managers have told the tasks to stop. Other services are left alone.</summary>
    /// <exception cref="CommandException">They have not done so in time.</exception>
    public async Task StopAsync(Types.Service service, CancellationToken cancellation)
    {
        if (!service.Spec.IsJob() || !await IsActiveAsync(service, cancellation))
            return;
        await leases.KeepAsync(cancellation);
        await context.Api.Services.UpdateAsync(service.ID, Planning.DueJobs.RemoveTasks, cancellation);
        var (wait, name) = (new TaskWait(context, timeout, leases), service.Spec.Name);
        while (await wait.NextAsync(() => IsActiveAsync(service, cancellation), cancellation))
        {
            wait.ShowOrFail($"stopping {name}",
                $"the job {name} did not stop within {timeout.TotalSeconds:0} s. See: docker service ps {name}");
        }
    }

    private async Task<bool> IsActiveAsync(Types.Service job, CancellationToken cancellation) =>
        (await context.Api.TasksOfAsync([job.ID], cancellation)).Any(task => task.IsWanted() && !task.HasEnded());
}
