using System.Globalization;
using System.Text;
using Skep.Api.Swarm.Logs;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/services/{id}/logs and /tasks/{id}/logs.</summary>
/// <param name="logs">The source of the logs; null when there is none, and the calls get 501.</param>
internal sealed class LogEndpoints(SwarmAccess swarm, IServiceLogs? logs)
{
    /// <summary>From this API version on, the content type says whether the stream is framed.</summary>
    private static readonly ApiVersion TellsFraming = new(1, 42);

    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/services/{id}/logs", ServiceLogsAsync)
        .Map("GET", "/tasks/{id}/logs", TaskLogsAsync);

    private Task ServiceLogsAsync(ApiContext context)
    {
        var query = QueryOf(context);
        var service = swarm.Read(context, state => Lookup.Service(state, context["id"]));
        // A deployer sees other projects' services in outline.
        if (context.Asker.Permit.Project is [_, ..] project && Access.ProjectScope.ProjectOf(service.Spec.Annotations) != project)
            throw Api.Access.Rights.Refusal(context.Asker, "that role reads only the logs of that project");
        return StreamAsync(context, query with { ServiceIds = [service.Id] }, ContainerOf(service.Spec.Task).Tty);
    }

    private Task TaskLogsAsync(ApiContext context)
    {
        var query = QueryOf(context);
        var task = swarm.Read(context, state => Lookup.Task(state, context["id"]));
        return StreamAsync(context, query with { TaskIds = [task.Id] }, ContainerOf(task.Spec.Spec).Tty);
    }

    /// <summary>
    /// For each node that cannot send now, a line that says so. A log that goes on has no end at which an error could name them, and clients show only lines that belong to a task.
    /// </summary>
    private static List<ServiceLogMessage> MissingNodes(ClusterState state, ServiceLogQuery query) =>
    [
        .. query.ServiceIds.SelectMany(state.Tasks.OfService).Concat(query.TaskIds.Select(state.Tasks.Find).OfType<TaskRecord>())
            .Where(task => task is { State: >= Wire.TaskState.Running, NodeId.Length: > 0 })
            .DistinctBy(task => task.NodeId)
            .Select(task => (Task: task, Node: state.Nodes.GetValueOrDefault(task.NodeId)))
            .Where(found => found.Node?.Status?.State != Wire.NodeStatus.Types.State.Ready)
            .Select(found => new ServiceLogMessage
            {
                ServiceId = found.Task.ServiceId,
                TaskId = found.Task.Id,
                NodeId = found.Task.NodeId,
                IsStderr = true,
                Timestamp = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTimeOffset(state.Time),
                Data = Encoding.UTF8.GetBytes($"(skepd: node {found.Node?.Description?.Hostname ?? found.Task.NodeId} cannot be reached, so the logs of its tasks are missing here)\n"),
            }),
    ];

    private static Wire.ContainerSpec ContainerOf(Wire.TaskSpec? task) =>
        task?.Container ?? throw new ApiException(400, "error making log selector: logs only supported on container tasks");

    private static ServiceLogQuery QueryOf(ApiContext context)
    {
        var query = new ServiceLogQuery
        {
            Stdout = context.QueryFlag("stdout"),
            Stderr = context.QueryFlag("stderr"),
            Follow = context.QueryFlag("follow"),
            Since = context.UnixTime("since"),
            Tail = context.Query("tail") switch
            {
                null or "" or "all" => null,
                { } text when !long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) =>
                    throw new ApiException(400, "tail value must be a positive integer or \"all\""),
                { } text => long.Parse(text, CultureInfo.InvariantCulture),
            },
        };
        if (!query.Stdout && !query.Stderr)
            throw new ApiException(400, "Bad parameters: you must choose at least one stream");
        return query.Tail < 0 ? throw new ApiException(400, "negative tail values not supported") : query;
    }

    private async Task StreamAsync(ApiContext context, ServiceLogQuery query, bool tty)
    {
        if (logs is null)
            throw new ApiException(501, "skepd cannot show the logs of services yet: use docker logs on the node that runs the task");
        var timestamps = context.QueryFlag("timestamps");
        var details = context.QueryFlag("details");
        var output = await context.StartStreamAsync(
            !tty && context.Version >= TellsFraming ? "application/vnd.docker.multiplexed-stream" : "application/vnd.docker.raw-stream");
        await output.FlushAsync(context.Aborted);
        try
        {
            foreach (var notice in query is { Follow: true, Stderr: true } && !tty ? swarm.Read(context, state => MissingNodes(state, query)) : [])
                await output.WriteAsync(LogLines.Format(notice, timestamps, details, framed: true), context.Aborted);
            await output.FlushAsync(context.Aborted);
            await foreach (var message in logs.ReadAsync(query, context.Aborted))
            {
                // Engines send stdout and stderr, even if only one was requested.
                if (!(message.IsStderr ? query.Stderr : query.Stdout))
                    continue;
                await output.WriteAsync(LogLines.Format(message, timestamps, details, framed: !tty), context.Aborted);
                await output.FlushAsync(context.Aborted);
            }
        }
        catch (ApiException failure)
        {
            // The answer has begun, so the error is sent in the stream. The raw stream of a terminal has no place for it.
            if (!tty)
                await output.WriteAsync(LogLines.Failure($"Error grabbing logs: {failure.Message}\n"), context.Aborted);
        }
    }
}
