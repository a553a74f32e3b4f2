using Skep.Planning;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Volumes.Restoring;

/// <summary>Marks the jobs of projects whose data is replaced. See <see cref="DueJobs"/>.</summary>
internal sealed class ProjectJobs(VolumeContext context)
{
    private readonly List<Types.Service> _marked = [];

    public IReadOnlyList<string> Due => [.. _marked.Select(job => job.Spec.Name).Distinct()];

    /// <summary>Marks the jobs that services wait for, in the projects of these services.</summary>
    /// <param name="releaseOf">See <see cref="RestorePlan.DataReleaseOf"/>; null if that is not known.</param>
    public async Task MakeDueAsync(
        IEnumerable<Types.Service> users, Func<ReleaseHistory, int?> releaseOf, CancellationToken cancellation)
    {
        foreach (var project in users.Select(user => user.Spec.Stack()).OfType<string>().Distinct())
        {
            var history = await new ReleaseStore(context.Api).OfStackAsync(project, cancellation);
            var awaited = (await context.Api.Services.ListAsync(cancellation, Filter.Stack(project)))
                .Where(job => history.All.Any(release => release.Content?.Awaits(job.Spec.Name.Split('@')[0]) == true));
            foreach (var job in await EndedAsync(awaited, cancellation))
            {
                await MarkAsync(job, releaseOf(history) ?? 0, cancellation);
                _marked.Add(job);
            }
        }
    }

    /// <summary>For when the former data is back. The jobs stay without tasks, since they would run otherwise.</summary>
    public async Task UndoAsync(CancellationToken cancellation)
    {
        foreach (var job in _marked.DistinctBy(job => job.ID))
            await MarkAsync(job, DueJobs.DataReleaseOf(job.Spec), cancellation);
    }

    /// <summary>Lets the jobs among these services get another node without running. A seed job would overwrite restored files.</summary>
    public async Task HoldAsync(IEnumerable<Types.Service> users, CancellationToken cancellation)
    {
        foreach (var job in await EndedAsync(users.Where(user => !user.Spec.IsGlobal()), cancellation))
            await context.Api.Services.UpdateAsync(job.ID, DueJobs.RemoveTasks, cancellation);
    }

    private Task MarkAsync(Types.Service job, int? release, CancellationToken cancellation) =>
        context.Api.Services.UpdateAsync(job.ID, spec =>
        {
            DueJobs.RemoveTasks(spec);
            DueJobs.SetDataRelease(spec, release);
        }, cancellation);

    /// <summary>A migration is not stopped halfway, and a schedule needs its job's tasks.</summary>
    private async Task<List<Types.Service>> EndedAsync(IEnumerable<Types.Service> services, CancellationToken cancellation)
    {
        var jobs = services.Where(service => service.Spec.IsJob() && !Labels.IsScheduled(service.Spec.Labels)).ToList();
        var tasks = await context.Api.Tasks.ListAnyAsync(Filter.Service, jobs.Select(job => job.ID), cancellation);
        return jobs.FindAll(job => !tasks.Any(task => task.ServiceID == job.ID && task.IsRunning()));
    }
}
