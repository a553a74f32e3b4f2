using System.Text;
using Skep.Client.Objects;
using Skep.Docker;

namespace Skep.Stacks;

/// <summary>A service that runs one short task on some nodes. Disposing it removes the service.</summary>
public sealed class NodeJob : IAsyncDisposable
{
    private readonly DockerApi _api;
    private readonly string _id;

    private NodeJob(DockerApi api, string id) => (_api, _id) = (api, id);

    /// <param name="stack">One of Skep's own, whose label and prefix the service gets.</param>
    /// <param name="credentials">With which nodes pull its image; null if they need none.</param>
    public static async Task<NodeJob> StartAsync(
        DockerApi api, string stack, string name, Types.ServiceSpec spec, RegistryCredentials? credentials,
            CancellationToken cancellation)
    {
        spec.Name = $"{stack}_{name}";
        (spec.Labels ??= [])[DockerLabels.Stack] = stack;
        spec.TaskTemplate.RestartPolicy = new() { Condition = "none" };
        // An interruption must not lose the ID of a service that the manager has created.
        cancellation.ThrowIfCancellationRequested();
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
    public async Task<IReadOnlyList<Types.Task>> TasksAsync(CancellationToken cancellation)
    {
        var tasks = await _api.Tasks.ListAsync(cancellation, Filter.Service(_id));
        if (tasks.Count == 0)
            await _api.Services.GetAsync(_id, cancellation);
        return tasks;
    }

    /// <summary>Waits until each of these nodes has ended its task or takes no tasks, or until the poller times out.</summary>
    /// <returns>The tasks that have ended, by node ID.</returns>
    public async Task<ILookup<string,
        Types.Task>> WaitAsync(Func<Types.Node, bool> isExpected, Poller poller, CancellationToken cancellation)
    {
        for (; ; await poller.NextAsync(cancellation))
        {
            var ended = (await TasksAsync(cancellation)).Where(task => task.HasEnded()).ToLookup(task => task.NodeID);
            var nodes = await _api.Nodes.ListAsync(cancellation);
            if (poller.HasTimedOut || nodes.All(node => ended.Contains(node.ID) || !node.TakesTasks() || !isExpected(node)))
                return ended;
        }
    }

    /// <summary>The lines of the tasks' standard output, by node ID. The job needs the log driver json-file.</summary>
    /// <param name="isIncomplete">Gets the reason if the managers did not get the logs of all nodes.</param>
    public async Task<ILookup<string, string>> ReadOutputAsync(Action<string> isIncomplete, CancellationToken cancellation)
    {
        var lines = new List<(string Node, string Text)>();
        var log = await _api.Logs.OpenAsync(LogRequest.OfService(_id) with { IncludesStderr = false }, cancellation);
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

    public async ValueTask DisposeAsync() => await _api.Services.EnsureDeletedAsync(_id, CancellationToken.None);
}
