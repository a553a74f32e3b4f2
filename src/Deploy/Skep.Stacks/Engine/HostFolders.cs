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
        var spec = SpecOf(step, folders);
        // An interrupted run may have left it.
        await writer.RemoveAsync(spec.Name, spec.Name, cancellation);
        await writer.CreateAsync(spec, [], cancellation);
        for (var began = context.Clock.GetTimestamp(); context.Clock.GetElapsedTime(began) < timeout; await leases.PauseAsync(cancellation))
        {
            var tasks = await context.Api.Tasks.ListAsync(cancellation, Filter.Service(spec.Name));
            if (tasks.Count > 0 && tasks.All(task => task.HasEnded()))
                break;
            context.Progress.Waiting($"{step.Name}: creating {string.Join(", ", folders)}");
        }
        await writer.RemoveAsync(spec.Name, spec.Name, cancellation);
    }

    private static Types.ServiceSpec SpecOf(ServiceStep step, List<string> folders) => new()
    {
        Name = $"{step.Name}-folders",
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
            RestartPolicy = new() { Condition = "none" },
            Placement = step.Spec.TaskTemplate.Placement,
        },
    };
}
