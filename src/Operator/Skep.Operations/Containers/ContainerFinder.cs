using Skep.Client;
using Skep.Operations.Projects;
using Skep.Operations.Sources;

namespace Skep.Operations.Containers;

/// <summary>Finds the container of a service or a task, and a way to its node.</summary>
/// <param name="node">The ssh destination of the task's node; null to find it out.</param>
public sealed class ContainerFinder(OperationContext context, ProjectChoice project, string? node)
{
    /// <summary>The full name for a service of the project, or for one of its tasks. Other names stay as they are.</summary>
    public async Task<string> ExpandAsync(string name, CancellationToken cancellation)
    {
        using var ssh = context.Ssh.Open();
        using var api = DockerApi.Connect(context.Host, ssh);
        return await new ServiceNames(context, api, project).ExpandAsync(name, allowsProject: false, cancellation);
    }

    /// <param name="name">A service or a task.</param>
    /// <param name="needsHost">True if the engine's API is not enough.</param>
    /// <param name="onlyExecs">True if docker exec is enough.</param>
    /// <param name="expanded">If given, it gets the full name and returns the one to find. This saves a second connection.</param>
    /// <returns>The container, and how many tasks it was chosen from.</returns>
    /// <exception cref="CommandException">No such task runs, or its node cannot be reached.</exception>
    public async Task<(TaskContainer Container, int Running)> FindAsync(
        string name, bool needsHost, bool onlyExecs, CancellationToken cancellation, Func<string, string>? expanded = null)
    {
        var ssh = context.Ssh.Open();
        try
        {
            using var api = DockerApi.Connect(context.Host, ssh);
            name = expanded?.Invoke(await new ServiceNames(context, api, project).ExpandAsync(name, allowsProject: false, cancellation))
                ?? name;
            var choice = await TaskChoice.FindAsync(api, name, cancellation);
            var container = needsHost || node is not null
                ? null
                : await TaskContainer.OnManagerAsync(ssh, api, choice, context.Host, onlyExecs, cancellation);
            container ??= await TaskContainer.FindAsync(ssh, api, choice, context.Host, node, cancellation);
            return (container, choice.Tasks.Count(other => other.IsRunning));
        }
        catch
        {
            ssh.Dispose();
            throw;
        }
    }

    /// <summary>The IDs of all tasks that run.</summary>
    /// <param name="name">A service or a task.</param>
    /// <exception cref="CommandException">None runs. The message says why.</exception>
    public async Task<IReadOnlyList<string>> RunningAsync(string name, CancellationToken cancellation)
    {
        using var ssh = context.Ssh.Open();
        using var api = DockerApi.Connect(context.Host, ssh);
        var choice = await TaskChoice.FindAsync(api, name, cancellation);
        choice.Running();
        return [.. choice.Tasks.Where(task => task.IsRunning).Select(task => task.Id)];
    }
}
