using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>Runs each <see cref="VolumeSeed"/> once, before the first service that mounts its volume starts.</summary>
internal sealed class VolumeSeeding(DeployContext context, ProjectWriter writer, Leases leases, TimeSpan timeout)
{
    private readonly HashSet<string> _seeded = [];

    /// <exception cref="CommandException">A volume did not get its files.</exception>
    public async Task RunAsync(ServiceStep step, CancellationToken cancellation)
    {
        foreach (var seed in step.Wanted.Seeds.Where(seed => _seeded.Add(seed.Volume)))
        {
            var job = ServiceSpecs.Copy(seed.Job);
            job.TaskTemplate.Placement!.Constraints = [.. step.Spec.Constraints()];
            if (step.Node is null)
                job.Mode = new() { GlobalJob = new() };
            // An interrupted run may have left them.
            await RemoveAsync(seed, cancellation);
            await writer.CreateSecretsAsync(seed.Secrets, cancellation);
            var error = await RunAsync(job, seed.Volume, cancellation);
            await RemoveAsync(seed, cancellation);
            if (error is not null)
            {
                throw new CommandException($"cannot copy the project's files into the volume {seed.Volume} "
                    + $"for {step.Name}: {error}. Check the nodes with 'skep doctor', and deploy again");
            }
        }
    }

    /// <returns>Null if it has completed on each of its nodes.</returns>
    private async Task<string?> RunAsync(Types.ServiceSpec spec, string volume, CancellationToken cancellation)
    {
        await using var job = await writer.StartJobAsync(spec, cancellation);
        for (var wait = new TaskWait(context, timeout, leases); ;)
        {
            var tasks = await job.NextAsync(wait, cancellation);
            var open = tasks.GroupBy(ServiceProgress.SlotOf)
                .Where(slot => slot.All(task => task.Status.State != TaskState.Complete)).ToList();
            if (tasks.Count > 0 && open.Count == 0)
                return null;
            var maxAttempts = spec.TaskTemplate.RestartPolicy?.MaxAttempts;
            if (open.Exists(slot => (ulong)slot.Count(task => task.HasFailed()) > maxAttempts) || wait.HasTimedOut)
                return tasks.Select(task => task.Status.Err).FirstOrDefault(text => text.Length > 0) ?? "timed out";
            context.Progress.Waiting($"preparing the volume {volume}");
        }
    }

    private async Task RemoveAsync(VolumeSeed seed, CancellationToken cancellation)
    {
        await writer.RemoveAsync(seed.Job.Name, seed.Job.Name, cancellation);
        foreach (var secret in seed.Secrets)
            await context.Api.Secrets.EnsureDeletedAsync(secret.Name, cancellation);
    }
}
