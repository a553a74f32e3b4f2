using System.Text;
using Skep.Client.Objects;
using Skep.Docker;

namespace Skep.Stacks;

/// <summary>A service that runs one task on some nodes, for one command. Disposing it removes the service.</summary>
public sealed class NodeJob : IAsyncDisposable
{
    private readonly DockerApi _api;

    private NodeJob(DockerApi api, string id) => (_api, Id) = (api, id);

    /// <summary>That of its service.</summary>
    public string Id { get; }

    /// <summary>Its oldest task, as the last poll has shown it.</summary>
    public Types.Task? FirstTask { get; private set; }

    /// <summary>Why that task does not run, for the user.</summary>
    public string State =>
        FirstTask is { Status.Err: [_, ..] error } ? error : $"its task is {FirstTask?.Status.State.Name() ?? "missing"}";

    /// <param name="stack">One of Skep's own, whose label and prefix the service gets.</param>
    public static Task<NodeJob> StartAsync(
        DockerApi api, string stack, string name, Types.ServiceSpec spec, RegistryCredentials? credentials)
    {
        spec.Name = $"{stack}_{name}";
        (spec.Labels ??= [])[DockerLabels.Stack] = stack;
        return StartAsync(api, spec, credentials);
    }

    /// <summary>It cannot be cancelled, which would lose the ID of a service that the manager has created.</summary>
    /// <param name="credentials">With which nodes pull its image; null if they need none.</param>
    public static async Task<NodeJob> StartAsync(DockerApi api, Types.ServiceSpec spec, RegistryCredentials? credentials)
    {
        spec.TaskTemplate.RestartPolicy ??= new() { Condition = "none" };
        return new(api, await api.Services.CreateAsync(spec, CancellationToken.None, credentials));
    }

    /// <summary>Removes the jobs that killed commands have left.</summary>
    /// <param name="prefix">The beginning of their services' names.</param>
    /// <param name="before">Younger ones may belong to a command that still runs.</param>
    public static async Task RemoveLeftoversAsync(DockerApi api, string prefix, DateTimeOffset before, CancellationToken cancellation)
    {
        foreach (var service in await api.Services.ListAsync(cancellation, Filter.Name(prefix)))
        {
            if (service.Spec.Name.StartsWith(prefix, StringComparison.Ordinal) && service.CreatedAt?.ToDateTimeOffset() < before)
                await api.Services.EnsureDeletedAsync(service.ID, cancellation);
        }
    }

    /// <exception cref="DockerException">Also if another command has removed the job.</exception>
    public async Task<IReadOnlyList<Types.Task>> NextAsync(TaskWait wait, CancellationToken cancellation)
    {
        var tasks = await wait.NextAsync(Id, cancellation);
        if (tasks.Count == 0)
            await _api.Services.GetAsync(Id, cancellation);
        FirstTask = tasks.MinBy(task => task.CreatedAt);
        return tasks;
    }

    /// <summary>Waits until <see cref="FirstTask"/> runs or has ended.</summary>
    /// <param name="schedulingTimeout">How long the task may be without a node.</param>
    /// <returns>False after a timeout.</returns>
    public async Task<bool> UntilStartedAsync(TaskWait wait, TimeSpan schedulingTimeout, CancellationToken cancellation)
    {
        while (await NextAsync(wait, cancellation) is [] || FirstTask!.Status.State < TaskState.Running)
        {
            if (FirstTask?.Status.State == TaskState.Pending ? wait.Elapsed > schedulingTimeout : wait.HasTimedOut)
                return false;
        }
        return true;
    }

    /// <summary>Waits until each of these nodes has ended its task or takes no tasks, or until the timeout.</summary>
    /// <returns>The tasks that have ended, by node ID.</returns>
    public async Task<ILookup<string, Types.Task>> WaitAsync(
        Func<Types.Node, bool> isExpected, TaskWait wait, CancellationToken cancellation)
    {
        while (true)
        {
            var ended = (await NextAsync(wait, cancellation)).Where(task => task.HasEnded()).ToLookup(task => task.NodeID);
            var nodes = await _api.Nodes.ListAsync(cancellation);
            if (wait.HasTimedOut || nodes.All(node => ended.Contains(node.ID) || !node.TakesTasks() || !isExpected(node)))
                return ended;
        }
    }

    /// <summary>The lines of the tasks' standard output, by node ID. The job needs the log driver json-file.</summary>
    /// <param name="isIncomplete">Gets the reason if the managers did not get the logs of all nodes.</param>
    public async Task<ILookup<string, string>> ReadOutputAsync(Action<string> isIncomplete, CancellationToken cancellation)
    {
        var lines = new List<(string Node, string Text)>();
        var log = await _api.Logs.OpenAsync(LogRequest.OfService(Id) with { IncludesStderr = false }, cancellation);
        try
        {
            await foreach (var line in log)
                lines.Add((line.NodeId, Encoding.UTF8.GetString(line.Text.Span).TrimEnd()));
        }
        catch (CommandException e)
        {
            isIncomplete(e.Message);
        }
        return lines.ToLookup(line => line.Node, line => line.Text);
    }

    public async ValueTask DisposeAsync() => await _api.Services.EnsureDeletedAsync(Id, CancellationToken.None);
}
