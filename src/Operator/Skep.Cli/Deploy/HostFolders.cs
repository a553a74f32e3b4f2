using Skep.Compose;
using Skep.Docker;
using Skep.Docker.Types;
using Task = System.Threading.Tasks.Task;

namespace Skep.Cli.Deploy;

/// <summary>Makes the folders of a node that a service mounts, as docker compose does on one host. Engines before 29 refuse a task whose folder is missing.</summary>
internal sealed class HostFolders(ClusterProject project, TimeSpan patience)
{
    private const string Root = "/host";

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(300);

    /// <summary>Runs mkdir from the service's own image where its task will be. Where that fails, the task says what is missing.</summary>
    public async Task MakeAsync(ServiceStep step, DateTimeOffset now, CancellationToken cancellation)
    {
        var known = FoldersOf(step.Present?.Spec).Select(mount => mount.Source).ToHashSet(StringComparer.Ordinal);
        var folders = FoldersOf(step.Wanted.Spec).Where(mount => mount.BindOptions?.CreateMountpoint == true).Select(mount => mount.Source).Where(folder => !known.Contains(folder)).ToList();
        if (folders.Count == 0)
            return;
        var (wanted, name) = (step.Wanted.Spec, $"{step.Wanted.Spec.Name}-folders");
        var isOnOneNode = step.Node is not null;
        var spec = new ServiceSpec
        {
            Name = name,
            // If this run is cut off, the next one finds the job by its label, and removes it.
            Labels = new() { [DockerLabels.Stack] = wanted.Labels![DockerLabels.Stack] },
            Mode = isOnOneNode ? new() { ReplicatedJob = new() { MaxConcurrent = 1, TotalCompletions = 1 } } : new() { GlobalJob = new() },
            TaskTemplate = new()
            {
                ContainerSpec = new()
                {
                    Image = wanted.TaskTemplate.ContainerSpec!.Image,
                    User = "0:0",
                    Command = ["mkdir", "-p", .. folders.Select(folder => Root + folder)],
                    Mounts = [new() { Type = "bind", Source = "/", Target = Root }],
                },
                RestartPolicy = new() { Condition = "none" },
                Placement = wanted.TaskTemplate.Placement,
            },
        };
        await project.PutAsync(new(new(name, spec, new Dictionary<string, Readiness>(), []), Present: null, Node: null), now, cancellation);
        try
        {
            for (var until = DateTime.UtcNow + patience; DateTime.UtcNow < until; await Task.Delay(Poll, cancellation))
            {
                var tasks = await project.TasksAsync(name, cancellation);
                if (tasks.Count > 0 && tasks.All(task => task.Status.State is "complete" or "failed" or "rejected"))
                    return;
            }
        }
        finally
        {
            await project.RemoveAsync(name, CancellationToken.None);
        }
    }

    private static IEnumerable<Mount> FoldersOf(ServiceSpec? spec) => (spec?.TaskTemplate.ContainerSpec?.Mounts ?? []).Where(mount => mount.Type == "bind");
}
