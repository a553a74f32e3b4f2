using System.Net;
using Google.Protobuf.WellKnownTypes;
using Skep.Dispatch.Assignments;
using Skep.Dispatch.Outgoing;
using Skep.Dispatch.Sessions;
using Skep.Dispatch.Statuses;
using Skep.Rpc.Server;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;
using Update = Skep.Wire.UpdateTaskStatusRequest.Types.TaskStatusUpdate;

namespace Skep.Dispatch;

/// <summary>The gRPC service that engines call for sessions, heartbeats, assignments and statuses. It decides nothing.</summary>
/// <param name="manager">Gives access to the state and to the leader.</param>
/// <param name="hasTimeToSpare">See <see cref="ReportThrottle"/>.</param>
/// <param name="urgentStatuses">Takes those of small services, which must not wait behind a burst.</param>
public sealed class DispatcherService(
    IManager manager, NodeSessions sessions, NodeFeeds feeds, StatusIntake statuses, StatusIntake urgentStatuses,
    Func<bool> hasTimeToSpare, DispatchOptions options, TimeProvider time, ILogger<DispatcherService> logger)
    : DispatcherBase, IDisposable
{
    /// <summary>
    /// How many bytes a new stream takes from the node's allowance. A session may write the node's whole description, and
    /// a stream of assignments begins with all its tasks, in a queue that all nodes share.
    /// </summary>
    private const int ArrivalCost = 64 << 10;

    private readonly NodeAllowances _allowances = new();
    private readonly TaskMessages _messages = new();
    private readonly ReportThrottle _reports =
        YieldingTo(feeds, new(options.ReportsAtATime, options.ReportsInARow, hasTimeToSpare, time));
    private readonly SendSchedule _schedule = new(Environment.ProcessorCount, options.AssignmentBatching, options.BurstInterval, time);
    private readonly FirstMessages _firstMessages = new(options.AssignmentBatching, time);

    /// <summary>A change of the managers concerns every session. Raft's messages must not wait behind them in the thread pool.</summary>
    private readonly SendSchedule _sessionSchedule = new(atATime: 1, TimeSpan.Zero, TimeSpan.Zero, time);

    public override async Task Session(SessionRequest request, IServerStreamWriter<SessionMessage> stream, ServerCallContext context)
    {
        var nodeId = context.GetNode().NodeId;
        var sender = new SendSchedule.Sender();
        using var feed = feeds.Open(nodeId, ofTasks: false, _ => _sessionSchedule.Note(sender, isUrgent: true));
        var session = await OpenSessionAsync(nodeId, request, context);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, session.Ended);
        using var end = ended.Token.UnsafeRegister(_ => _sessionSchedule.End(sender), null);
        SessionMessage? told = null;
        await TellAsync();
        while (await _sessionSchedule.WaitAsync(sender))
        {
            var mustEnd = session.Ended.IsCancellationRequested || feed.Take() is null;
            await _sessionSchedule.SendAsync(() => mustEnd ? throw Disconnect() : TellAsync());
        }
        if (session.Ended.IsCancellationRequested)
            throw Disconnect();

        Task TellAsync()
        {
            var message = manager.Store.Read(state => SessionMessages.Make(state, session));
            return message is null || message.Equals(told) ? Task.CompletedTask : stream.WriteAsync(told = message, ended.Token);
        }
    }

    public override Task<HeartbeatResponse> Heartbeat(HeartbeatRequest request, ServerCallContext context)
    {
        var period = sessions.Beat(context.GetNode().NodeId, request.SessionId);
        return Task.FromResult(new HeartbeatResponse { Period = Duration.FromTimeSpan(period) });
    }

    public override async Task<UpdateTaskStatusResponse> UpdateTaskStatus(UpdateTaskStatusRequest request, ServerCallContext context)
    {
        var nodeId = context.GetNode().NodeId;
        var session = sessions.Get(nodeId, request.SessionId);
        var updates = request.Updates;
        var size = 0;
        for (var i = updates.Count - 1; i >= 0; i--)
        {
            var status = updates[i].Status;
            if (status is null || (status.CalculateSize() is var bytes && bytes > NodeLimits.StatusTextLength && !NodeLimits.Fit(status)))
            {
                updates.RemoveAt(i);
                continue;
            }
            NodeLimits.MakePrintable(status);
            size += bytes;
        }
        session.ReportedAt = time.GetElapsedTime(0);
        if (_allowances.Spend(nodeId, size, session.ReportedAt) is { Ticks: > 0 } delay)
            await Task.Delay(delay, time, context.CancellationToken);
        var review = Review(nodeId, updates);
        if (review.ForeignTask is not null)
            review = await RequireOwnAsync(nodeId, updates, context.CancellationToken);
        if (review.HasNews)
            await (review.IsUrgent ? urgentStatuses : statuses).TakeAsync(nodeId, updates, context.CancellationToken);
        DispatchMetrics.Statuses.Add(updates.Count);
        var answer = _reports.WaitAsync(session.Reporter, review.IsUrgent || session.Urgent.Any);
        // The node may have been told of an urgent task just before the call began to wait.
        if (!answer.IsCompleted)
            HurryIfUrgent(session);
        await answer;
        session.Urgent.Note(updates);
        return new UpdateTaskStatusResponse();
    }

    public override Task<UpdateVolumeStatusResponse> UpdateVolumeStatus(UpdateVolumeStatusRequest request, ServerCallContext context)
    {
        // There are no cluster volumes, so there is nothing to note; engines call this when they start.
        sessions.Get(context.GetNode().NodeId, request.SessionId);
        return Task.FromResult(new UpdateVolumeStatusResponse());
    }

    public override async Task Assignments(AssignmentsRequest request, IServerStreamWriter<OutgoingAssignments> stream, ServerCallContext context)
    {
        var nodeId = context.GetNode().NodeId;
        await ChargeArrivalAsync(nodeId, context);
        var session = sessions.Get(nodeId, request.SessionId);
        var sender = new SendSchedule.Sender();
        using var feed = feeds.Open(nodeId, ofTasks: true, isUrgent => _schedule.Note(sender, isUrgent));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, session.Ended);
        var set = new AssignmentSet(_messages, nodeId, session.Urgent);
        using var end = ended.Token.UnsafeRegister(_ => _schedule.End(sender), null);
        // An engine removes every task that is not in the first message. So the message must not come from a state that lags behind, nor from a manager
        // that wrongly believes it leads: this state must first have everything that was committed when the engine asked.
        await CatchUpAsync(ended.Token);
        await SendEverythingAsync(stream, set, ended.Token);
        while (await _schedule.WaitAsync(sender))
        {
            IEnumerable<string[]> parts;
            Task sending;
            try
            {
                if (session.Ended.IsCancellationRequested || feed.Take() is not { } changed)
                    throw SessionInvalid();
                parts = changed.Chunk(options.MaxChangesPerMessage);
                sending = SendAsync(stream, set, parts.FirstOrDefault() ?? [], ended.Token);
            }
            finally
            {
                _ = _schedule.FinishAsync();
            }
            HurryIfUrgent(session);
            // This await comes after FinishAsync, because the engine may be slow and other streams wait.
            await sending;
            foreach (var tasks in parts.Skip(1))
                await SendAsync(stream, set, tasks, ended.Token);
        }
        if (session.Ended.IsCancellationRequested)
            throw SessionInvalid();
    }

    public void Dispose()
    {
        _reports.Dispose();
        _schedule.Dispose();
        _firstMessages.Dispose();
        _sessionSchedule.Dispose();
    }

    private static ReportThrottle YieldingTo(NodeFeeds feeds, ReportThrottle reports)
    {
        feeds.UrgentTaskChanged += reports.Yield;
        return reports;
    }

    private Task ChargeArrivalAsync(string nodeId, ServerCallContext context) =>
        Task.Delay(_allowances.Spend(nodeId, ArrivalCost, time.GetElapsedTime(0)), time, context.CancellationToken);

    private async Task<NodeSession> OpenSessionAsync(string nodeId, SessionRequest request, ServerCallContext context)
    {
        await ChargeArrivalAsync(nodeId, context);
        var reached = (context as ServerCall)?.Connection.ReachedFromWithin;
        // Other nodes reach an engine on this host by the address of this manager.
        var own = reached is null ? null : manager.Store.Read(state => state.Managers.GetValueOrDefault(manager.Self.Id)?.Addr);
        var address = IPEndPoint.TryParse(own ?? "", out var advertised) ? advertised.Address.ToString() : context.PeerAddress();
        if (sessions.Find(nodeId, request.SessionId) is { } session)
            await sessions.ArriveAsync(nodeId, session.Id, request.Description, address, isResumed: true, context.CancellationToken);
        else
            session = await sessions.RegisterAsync(nodeId, request.Description, address, context.CancellationToken, isResumed: request.SessionId.Length > 0);
        if (context is ServerCall { Connection: var connection })
        {
            session.HasUnread = () => connection.HasUnread;
            session.Reporter.RoundTrip = connection.RoundTrip;
        }
        if (reached is not null)
            session.ManagerBeside = (manager.Self.Id, reached.ToString());
        return session;
    }

    private Task SendEverythingAsync(IServerStreamWriter<OutgoingAssignments> stream, AssignmentSet set, CancellationToken ended) =>
        _firstMessages.SendAsync(() => ended.IsCancellationRequested
            ? throw SessionInvalid()
            : stream.WriteAsync(set.NextMessage(AssignmentsMessage.Types.Type.Complete, manager.Store.Read(set.Everything)), ended));

    private async Task SendAsync(IServerStreamWriter<OutgoingAssignments> stream, AssignmentSet set, string[] taskIds, CancellationToken cancellation)
    {
        var changes = new List<OutgoingChange>(taskIds.Length);
        var hasNewAttachment = manager.Store.Read(state =>
        {
            foreach (var taskId in taskIds)
                set.Add(state, taskId, changes);
            return Array.Exists(taskIds, id => state.Tasks.Find(id) is { IsAttachment: true, State: Wire.TaskState.Assigned });
        });
        if (changes.Count == 0)
            return;
        if (hasNewAttachment)
            await Task.Delay(options.AttachmentDelay, time, cancellation);
        await stream.WriteAsync(set.NextMessage(AssignmentsMessage.Types.Type.Incremental, changes), cancellation);
        DispatchMetrics.Assignments.Add(changes.Count);
    }

    private void HurryIfUrgent(NodeSession session)
    {
        if (session.Urgent.Any)
            _reports.Hurry(session.Reporter);
    }

    /// <summary>Refuses statuses of other nodes' tasks, once this manager has caught up with the leader.</summary>
    private async Task<StatusReview> RequireOwnAsync(string nodeId, IReadOnlyList<Update> updates, CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation);
        var review = Review(nodeId, updates);
        if (review.ForeignTask is not { } taskId)
            return review;
        logger.ForeignStatus(nodeId, taskId);
        throw new RpcException(new Status(StatusCode.PermissionDenied, "cannot update a task not assigned this node"));
    }

    private StatusReview Review(string nodeId, IReadOnlyList<Update> updates) => manager.Store.Read((nodeId, updates), StatusReview.Of);

    private async Task CatchUpAsync(CancellationToken ended)
    {
        try
        {
            await manager.CatchUpAsync(options, time, ended);
        }
        catch (OperationCanceledException)
        {
            throw SessionInvalid();
        }
    }

    /// <summary>The error after which an engine opens a new session, in stock's words.</summary>
    private static RpcException SessionInvalid() => new(new Status(StatusCode.InvalidArgument, "session invalid"));

    private static RpcException Disconnect() => new(new Status(StatusCode.Aborted, "node must disconnect"));
}
