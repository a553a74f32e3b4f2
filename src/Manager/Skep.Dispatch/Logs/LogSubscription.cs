using System.Threading.Channels;
using Skep.Dispatch.LogSharing;

namespace Skep.Dispatch.Logs;

/// <summary>What one reader wants to read: which nodes were asked, which of them still have to send, and what they have sent.</summary>
/// <remarks>The messages are thread-safe. The broker's lock guards everything else.</remarks>
/// <param name="share">
/// Null for a reader at this manager. For a reader at another manager, only nodes that are connected here count, and that manager reports
/// the missing ones. If the set is not empty, only the nodes in it count.
/// </param>
internal sealed class LogSubscription(string id, Wire.LogSelector selector, Wire.LogSubscriptionOptions options, IReadOnlySet<string>? share = null)
{
    /// <summary>How many messages, of about one line each, may wait for the reader. Then the engines must wait.</summary>
    public const int Capacity = 64;

    private readonly HashSet<string> _services = [.. selector.ServiceIds];
    private readonly HashSet<string> _tasks = [.. selector.TaskIds];
    private readonly HashSet<string> _nodes = [];
    private readonly HashSet<string> _waiting = [];
    private readonly HashSet<string> _begun = [];
    private readonly SortedSet<string> _unscheduled = new(StringComparer.Ordinal);
    private readonly List<LogFailure> _failures = [];
    private readonly SortedSet<string> _absentManagers = new(StringComparer.Ordinal);
    private readonly Channel<IReadOnlyList<Wire.LogMessage>> _messages =
        Channel.CreateBounded<IReadOnlyList<Wire.LogMessage>>(new BoundedChannelOptions(Capacity) { SingleReader = true });

    public string Id => id;

    public Wire.LogSelector Selector => selector;

    public Wire.LogSubscriptionOptions Options => options;

    public bool IsShare => share is not null;

    /// <summary>The nodes that did not send everything.</summary>
    public IReadOnlyList<LogFailure> Failures => _failures;

    /// <summary>The nodes that still have to send.</summary>
    public IReadOnlyCollection<string> Waiting => _waiting;

    public bool Follows => options.Follow;

    /// <summary>All nodes that have, or had, something to send.</summary>
    public IReadOnlyCollection<string> Nodes => _nodes;

    public ChannelReader<IReadOnlyList<Wire.LogMessage>> Messages => _messages.Reader;

    /// <summary>The message that tells a node of this subscription.</summary>
    public Wire.SubscriptionMessage Request => new() { Id = id, Selector = selector, Options = options };

    public static Wire.SubscriptionMessage Close(string id) => new() { Id = id, Close = true };

    public bool Selects(TaskRecord task) => _tasks.Contains(task.Id) || _services.Contains(task.ServiceId);

    /// <summary>Whether the node should send its messages: always when the reader follows, else once.</summary>
    public bool Wants(string nodeId) => Follows ? _nodes.Contains(nodeId) : _waiting.Contains(nodeId);

    /// <summary>Adds the nodes of all tasks in the state that the reader selects.</summary>
    public void Match(ClusterState state)
    {
        foreach (var taskId in _tasks)
        {
            if (state.Tasks.Find(taskId) is { } task)
                Add(task);
        }
        foreach (var task in _services.SelectMany(state.Tasks.OfService))
        {
            // A task that never ran has no logs.
            if (Follows || task.State >= Wire.TaskState.Running)
                Add(task);
        }
    }

    /// <summary>Adds a task's node. Returns true when the node was not asked before.</summary>
    public bool Add(TaskRecord task)
    {
        if (task.NodeId.Length == 0)
        {
            if (!IsShare)
                _unscheduled.Add(task.Id);
            return false;
        }
        if (share is { Count: > 0 } && !share.Contains(task.NodeId))
            return false;
        _unscheduled.Remove(task.Id);
        if (!_nodes.Add(task.NodeId))
            return false;
        _waiting.Add(task.NodeId);
        return true;
    }

    /// <summary>Removes a node from a share, because it is not connected to this manager.</summary>
    public void Forget(string nodeId)
    {
        if (!Follows && _waiting.Remove(nodeId))
            _nodes.Remove(nodeId);
    }

    /// <summary>Notes a manager that could not be asked. The reader is told of it if a node stays missing.</summary>
    public void Absent(string managerId) => _absentManagers.Add(managerId);

    /// <summary>Notes that the node has opened its stream.</summary>
    public void Begin(string nodeId) => _begun.Add(nodeId);

    /// <summary>Notes that the node has sent everything, or why it never will. The last node ends a subscription that does not follow.</summary>
    public void Done(string nodeId, string? failure)
    {
        if (Follows || !_waiting.Remove(nodeId))
            return;
        if (failure is not null)
            _failures.Add(new LogFailure { NodeId = nodeId, Reason = failure });
        EndWhenComplete();
    }

    /// <summary>Gives up on the nodes that have not begun to send.</summary>
    public void GiveUpOnSilent(TimeSpan patience)
    {
        foreach (var nodeId in _waiting.Except(_begun).ToList())
            Done(nodeId, $"node {nodeId} has not answered within {patience.TotalSeconds:0} s");
    }

    public void EndWhenComplete()
    {
        if (!Follows && _waiting.Count == 0)
            End(Incomplete());
    }

    /// <summary>Takes no more messages. The reader still gets those that wait; then the error is thrown.</summary>
    public void End(Exception? error) => _messages.Writer.TryComplete(error);

    /// <summary>Hands messages to the reader, and waits while it is behind. Messages for a reader that has left are dropped.</summary>
    public async ValueTask WriteAsync(IReadOnlyList<Wire.LogMessage> messages, CancellationToken cancellation)
    {
        try
        {
            await _messages.Writer.WriteAsync(messages, cancellation).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            // The node learns from its stream of subscriptions that it can stop. If this call failed, its engine would log an error.
        }
    }

    private LogsIncompleteException? Incomplete() => IsShare || _failures.Count + _unscheduled.Count == 0
        ? null
        : new LogsIncompleteException([
            .. _failures.Select(failure => failure.Reason),
            .. _failures.Count > 0 ? _absentManagers.Select(managerId => $"manager {managerId} is not available") : [],
            .. _unscheduled.Select(taskId => $"task {taskId} has not been scheduled")]);
}
