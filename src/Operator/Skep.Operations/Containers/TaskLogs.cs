using System.Collections.Concurrent;
using System.Text;
using System.Threading.Channels;
using Skep.Client;
using Skep.Client.Objects;
using Skep.Operations.Projects;
using Skep.Operations.Sources;
using Skep.Planning.Projects;
using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Stacks.Records;

namespace Skep.Operations.Containers;

/// <param name="Tail">How many lines from the end of each task's log; null for all.</param>
/// <param name="Since">In seconds since 1970; null for the beginning.</param>
public sealed record LogQuery(bool Follows, uint? Tail, string? Since, bool ShowsTimes)
{
    /// <summary>Whether old tasks are left out, and names are short. See <see cref="RecentTasks"/>.</summary>
    public bool IsBrief { get; init; }

    internal LogRequest For(LogRequest request) => request with { Follows = Follows, Tail = Tail, Since = Since };
}

/// <summary>Copies what tasks have printed to two streams. The managers collect the logs, so this needs no connection to nodes.</summary>
public sealed class TaskLogs(OperationContext context, DockerApi api, LogQuery query, LogOutput output, LogOutput errors)
{
    /// <summary>Lines that have come and are not printed yet.</summary>
    private const int MostWaiting = 1000;

    private const int MaxNames = 5;

    private static readonly TimeSpan InterruptLimit = TimeSpan.FromMilliseconds(300);

    private readonly ConcurrentDictionary<string, Task<ReleaseHistory>> _releases = new();

    /// <param name="names">Services, one task, or a project; none for the chosen project.</param>
    public async Task RunAsync(ProjectChoice project, string[] names, CancellationToken cancellation)
    {
        var found = await FindAsync(new ServiceNames(context, api, project), names, cancellation);
        try
        {
            await (found is [var one] ? CopyAsync(one, cancellation) : MergeAsync(found, cancellation));
        }
        catch (IncompleteLogException) when (found[0].IsService)
        {
            var tasks = await api.Tasks.ListAnyAsync(Filter.Service, found.Select(choice => choice.ServiceId), cancellation);
            var nodes = await api.Nodes.ListAllAsync(cancellation);
            var silent = nodes.Where(node => node.Status.State != Docker.NodeState.Ready)
                .IntersectBy(tasks.Select(task => task.NodeID), node => node.ID).Select(node => node.Description.Hostname).ToList();
            var message = "the logs are incomplete: some tasks ran on " + (silent.Count > 0
                ? $"nodes that are not connected ({Amounts.Shorten(silent, MaxNames)})"
                : "a node that was removed from the cluster");
            if (LacksOnlyRemovedOrUntrustedNodes(tasks, nodes))
                context.Warn(message);
            else if (silent.Count > 0)
                throw new CommandException(message);
            else
                throw;
        }
    }

    /// <summary>Managers remember the tasks of a removed node, and keep asking for logs that nobody can send.</summary>
    /// <remarks>Untrusted nodes come and go, so their absence is no error either.</remarks>
    internal static bool LacksOnlyRemovedOrUntrustedNodes(IEnumerable<Types.Task> tasks, IReadOnlyList<Types.Node> nodes)
    {
        var silent = tasks.Select(task => task.NodeID).Where(id => id.Length > 0)
            .Except(nodes.Where(node => node.Status.State == Docker.NodeState.Ready).Select(node => node.ID)).ToHashSet();
        return silent.Count > 0 && !nodes.Any(node => silent.Contains(node.ID) && node.IsTrusted());
    }

    private async Task<IReadOnlyList<TaskChoice>> FindAsync(ServiceNames services, string[] names, CancellationToken cancellation)
    {
        if (names.Length == 0)
            return await TaskChoice.OfProjectAsync(
                api, (await services.SelectAsync([], cancellation)).Services, cancellation);
        var found = new List<TaskChoice>();
        foreach (var name in names)
            found.AddRange(await TaskChoice.FindAllAsync(
                api, await services.ExpandAsync(name, allowsProject: true, cancellation), cancellation));
        if (names.Length > 1 && found.Find(choice => !choice.IsService) is { } task)
            throw new CommandException($"the task {task.Name} cannot be combined with other names");
        return [.. found.DistinctBy(choice => choice.ServiceId)];
    }

    private async Task CopyAsync(TaskChoice choice, CancellationToken cancellation)
    {
        var request = query.For(choice.IsService ? LogRequest.OfService(choice.ServiceId) : LogRequest.OfTask(choice.Started().Id));
        var service = await api.Services.GetAsync(choice.ServiceId, cancellation);
        try
        {
            var hasTty = service.Spec.TaskTemplate.ContainerSpec?.TTY == true;
            if (hasTty && query.Follows)
            {
                await WriteAsync(api.Logs.FollowAsync(request, hasTty, context.Clock, cancellation), names: null, cancellation);
                return;
            }
            if (hasTty)
            {
                await using var log = await api.Logs.OpenTtyAsync(request, query.ShowsTimes, cancellation);
                var buffer = new byte[16 << 10];
                for (int read; (read = await log.ReadAsync(buffer, cancellation)) > 0;)
                    await output.WriteAsync(buffer.AsMemory(0, read), cancellation);
                return;
            }
            await WriteAsync(Sorted(await OpenAsync(request, choice, service, cancellation), cancellation),
                choice.IsService ? NamesOf(choice, service).OfAsync : null, cancellation);
        }
        catch (IOException)
        {
            // Ctrl-C ends ssh too, perhaps before this program hears of it.
            await Task.Delay(InterruptLimit, cancellation);
            throw new CommandException(
                "the manager closed the log stream early. Run the command again; --since skips what you have seen");
        }
    }

    /// <summary>Prints the logs of several services as one. Those with a terminal have no lines that could get names.</summary>
    private async Task MergeAsync(IReadOnlyList<TaskChoice> services, CancellationToken cancellation)
    {
        var names = new ConcurrentDictionary<string, TaskNames>();
        var lines = Channel.CreateBounded<LogLine>(MostWaiting);
        _ = ReadAllAsync();
        await WriteAsync(Sorted(lines.Reader.ReadAllAsync(cancellation), cancellation),
                    (line, stop) => names[line.TaskId].OfAsync(line, stop), cancellation);

        async Task ReadAllAsync()
        {
            try
            {
                await Task.WhenAll(services.Select(ReadAsync));
                lines.Writer.Complete();
            }
            catch (Exception e)
            {
                lines.Writer.Complete(e);
            }
        }

        async Task ReadAsync(TaskChoice service)
        {
            var details = await api.Services.GetAsync(service.ServiceId, cancellation);
            if (details.Spec.TaskTemplate.ContainerSpec?.TTY == true)
            {
                context.Errors.WriteLine(
                    $"skep: {service.ServiceName} uses a TTY, so its logs are not included. To see them: skep logs "
                    + $"{service.ServiceName}");
                return;
            }
            var own = NamesOf(service, details);
            await foreach (var line in await OpenAsync(query.For(LogRequest.OfService(service.ServiceId)), service, details, cancellation))
            {
                names.TryAdd(line.TaskId, own);
                await lines.Writer.WriteAsync(line, cancellation);
            }
        }
    }

    private TaskNames NamesOf(TaskChoice choice, Types.Service service) =>
        new(api, choice, query.IsBrief ? ProjectServices.ShortName(service.Spec.Stack() ?? "", choice.ServiceName) : null);

    private async Task<IAsyncEnumerable<LogLine>> OpenAsync(
        LogRequest request, TaskChoice choice, Types.Service service, CancellationToken cancellation)
    {
        var lines = query.Follows
            ? api.Logs.FollowAsync(request, hasTty: false, context.Clock, cancellation)
            : await api.Logs.OpenAsync(request, cancellation);
        if (!query.IsBrief || query.Since is not null || !choice.IsService || !choice.Tasks.Any(task => task.HasEnded))
            return lines;
        var deployed = service.Spec.Stack() is { } project
            ? (await _releases.GetOrAdd(project, _ => new ReleaseStore(api).ReadAsync(project, cancellation))).Latest?.Time
            : null;
        var hidden = RecentTasks.Hidden(choice.Tasks, deployed ?? service.UpdateStatus?.StartedAt?.ToDateTimeOffset() ?? default);
        return lines.Where(line => !hidden.Contains(line.TaskId));
    }

    /// <param name="names">Gives the names to print before the lines; null when all lines are of one task.</param>
    private async Task WriteAsync(
        IAsyncEnumerable<LogLine> lines, Func<LogLine, CancellationToken, ValueTask<string>>? names, CancellationToken cancellation)
    {
        await foreach (var line in lines)
        {
            var prefix = (query.ShowsTimes && line.Time is not null ? line.Time + " " : "")
                + (names is null ? "" : $"{await names(line, cancellation)} | ");
            await (line.IsError ? errors : output)
                .WriteAsync((byte[])[.. Encoding.UTF8.GetBytes(prefix), .. line.Text.Span], cancellation);
        }
    }

    private IAsyncEnumerable<LogLine> Sorted(IAsyncEnumerable<LogLine> lines, CancellationToken cancellation) =>
        LogOrder.SortAsync(lines, query.Follows, context.Clock, cancellation);
}
