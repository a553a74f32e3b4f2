using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Stacks.Engine;

/// <summary>
/// Creates the host folders that a service mounts, as docker compose does. Engines before 29 reject a task whose folder
/// is missing.
/// </summary>
internal sealed class HostFolders(DeployContext context, ProjectWriter writer, Leases leases, TimeSpan timeout)
{
    private const string Root = "/host";

    /// <summary>
    /// Runs mkdir from the service's own image where its task will be. If that fails, the task says what is missing.
    /// </summary>
    public async Task CreateAsync(ServiceStep step, CancellationToken cancellation)
    {
        var known = step.Present?.Spec.PinnedNode() == step.Spec.PinnedNode() ? step.Present?.Spec.TaskTemplate.Sources() : null;
        var folders = step.Spec.FoldersToCreate().Except(known ?? []).ToList();
        if (folders.Count == 0)
            return;
        await using var job = await writer.StartJobAsync(SpecOf(step, folders), cancellation);
        var wait = new TaskWait(context, timeout, leases);
        static bool IsDone(IReadOnlyList<Types.Task> tasks) => tasks.Count > 0 && tasks.All(task => task.HasEnded());
        while (!IsDone(await job.NextAsync(wait, cancellation)) && !wait.HasTimedOut)
            context.Progress.Waiting($"{step.Name}: creating {string.Join(", ", folders)}");
    }

    private static Types.ServiceSpec SpecOf(ServiceStep step, List<string> folders) => new()
    {
        Name = step.Name + Planning.Volumes.FolderRules.CreationJobSuffix,
        Labels = new() { [DockerLabels.Stack] = step.Spec.Stack()! },
        Mode = step.Node is null
            ? new() { GlobalJob = new() }
            : new() { ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 } },
        TaskTemplate = new()
        {
            ContainerSpec = new()
            {
                Image = step.Spec.Image(),
                User = "0:0",
                Command = ["mkdir", "-p", .. folders.Select(folder => Root + folder)],
                Mounts = [new() { Type = "bind", Source = "/", Target = Root }],
            },
            Placement = step.Spec.TaskTemplate.Placement,
        },
    };
}
