using System.Runtime.CompilerServices;
using Skep.Dispatch.LogSharing;

namespace Skep.Dispatch.Logs;

/// <summary>
/// Connects readers of logs with engines. Each reader has a subscription. The broker tells every node of it that runs one of its tasks (when the reader
/// follows, also nodes that get one later), and passes on to the reader what these nodes publish. For nodes that are connected to other managers, it asks
/// those managers.
/// </summary>
public sealed class LogBroker : ILogReader, IDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, LogSubscription> _subscriptions = [];
    private readonly Dictionary<string, List<LogListener>> _listeners = [];
    private readonly StateStore _store;
    private readonly DispatchOptions _options;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly IManagerPeers _peers;
    private readonly ILogger _logger;
    private readonly IDisposable _changes;
    private readonly CancellationTokenSource _stop = new();
    private volatile int _following;
    private bool _stopping;

    /// <param name="store">Tells which nodes run which tasks.</param>
    public LogBroker(StateStore store, DispatchOptions options, TimeProvider time, Random random, IManagerPeers peers, ILogger<LogBroker> logger)
    {
        _store = store;
        _options = options;
        _time = time;
        _random = random;
        _peers = peers;
        _logger = logger;
        Stopped = _stop.Token;
        _changes = store.Subscribe(OnChanges, OnReset);
    }

    /// <summary>Fires when the broker is disposed, so that streams end.</summary>
    internal CancellationToken Stopped { get; }

    public async IAsyncEnumerable<Wire.LogMessage> ReadAsync(Wire.LogSelector selector, Wire.LogSubscriptionOptions options, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var subscription = Open(selector, options, share: null, _peers.Others.Count > 0);
        try
        {
            await using var patience = GiveUpOnSilentAfter(subscription, _options.LogPatience).ConfigureAwait(false);
            await using var elsewhere = new LogsElsewhere(this, subscription, _peers, _options, _time, _logger).ConfigureAwait(false);
            await foreach (var messages in subscription.Messages.ReadAllAsync(cancellation).ConfigureAwait(false))
            {
                foreach (var message in messages)
                    yield return message;
            }
        }
        finally
        {
            Close(subscription);
        }
    }

    /// <summary>Returns what the nodes connected to this manager send, for a reader at another manager.</summary>
    internal async IAsyncEnumerable<LogShare> ShareAsync(LogShareRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var subscription = Open(request.Selector ?? new(), request.Options ?? new(), request.NodeIds.ToHashSet(), others: false);
        try
        {
            await using var patience = GiveUpOnSilentAfter(subscription, _options.LogPatience).ConfigureAwait(false);
            yield return new LogShare { AskedNodeIds = { AskedBy(subscription) } };
            await foreach (var messages in subscription.Messages.ReadAllAsync(cancellation).ConfigureAwait(false))
                yield return new LogShare { Messages = { messages } };
            yield return new LogShare { Failures = { subscription.Failures } };
        }
        finally
        {
            Close(subscription);
        }
    }

    public void Dispose()
    {
        _changes.Dispose();
        lock (_lock)
        {
            if (_stopping)
                return;
            _stopping = true;
            foreach (var subscription in _subscriptions.Values)
                subscription.End(Stopping());
        }
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Opens a node's stream of subscriptions. The node is told at once of those that concern it.</summary>
    internal LogListener Listen(string nodeId)
    {
        var listener = new LogListener(nodeId, Leave);
        lock (_lock)
        {
            if (!_listeners.TryGetValue(nodeId, out var listeners))
                _listeners[nodeId] = listeners = [];
            listeners.Add(listener);
            listener.Wake();
        }
        return listener;
    }

    internal List<Wire.SubscriptionMessage> NewsOf(LogListener listener)
    {
        lock (_lock)
            return listener.Compare(_subscriptions);
    }

    /// <summary>Notes that a node begins to publish. Returns null when there is no such subscription, or it does not ask this node (any more).</summary>
    internal LogSubscription? Begin(string subscriptionId, string nodeId)
    {
        lock (_lock)
        {
            if (!_subscriptions.TryGetValue(subscriptionId, out var subscription) || !subscription.Wants(nodeId))
                return null;
            subscription.Begin(nodeId);
            return subscription;
        }
    }

    /// <summary>Whether a message claims to be from a task of another node. A task may be removed before its last lines arrive.</summary>
    internal bool IsForeign(Wire.LogContext source) =>
        _store.Read(state => state.Tasks.Find(source.TaskId) is { NodeId.Length: > 0 } task && task.NodeId != source.NodeId);

    /// <summary>Notes that a node has published everything, or has failed to.</summary>
    internal void Done(LogSubscription subscription, string nodeId, string? failure)
    {
        lock (_lock)
            subscription.Done(nodeId, failure);
    }

    /// <summary>The nodes that still have to send and are not connected to this manager.</summary>
    internal IReadOnlyList<string> Elsewhere(LogSubscription subscription)
    {
        lock (_lock)
            return [.. subscription.Waiting.Where(nodeId => !_listeners.ContainsKey(nodeId))];
    }

    /// <summary>Notes that another manager has asked these nodes. That manager limits how long it waits for them.</summary>
    internal void BegunElsewhere(LogSubscription subscription, IEnumerable<string> nodeIds)
    {
        lock (_lock)
        {
            foreach (var nodeId in nodeIds)
                subscription.Begin(nodeId);
        }
    }

    /// <summary>Notes that a manager could not be asked, or that its answer broke off.</summary>
    internal void Absent(LogSubscription subscription, string managerId)
    {
        lock (_lock)
            subscription.Absent(managerId);
    }

    /// <summary>Reports the nodes as missing that are connected to no manager. Call it when all other managers have answered.</summary>
    internal void EndElsewhere(LogSubscription subscription)
    {
        foreach (var nodeId in Elsewhere(subscription))
            Done(subscription, nodeId, $"node {nodeId} is not available");
    }

    /// <summary>Removes a node's stream that has ended. A node without another stream cannot finish what it was asked for.</summary>
    private void Leave(LogListener listener)
    {
        lock (_lock)
        {
            var listeners = _listeners[listener.NodeId];
            listeners.Remove(listener);
            if (listeners.Count > 0)
                return;
            _listeners.Remove(listener.NodeId);
            foreach (var subscription in _subscriptions.Values)
                subscription.Done(listener.NodeId, $"node {listener.NodeId} disconnected unexpectedly");
        }
    }

    private LogSubscription Open(Wire.LogSelector selector, Wire.LogSubscriptionOptions options, IReadOnlySet<string>? share, bool others)
    {
        lock (_lock)
        {
            if (_stopping)
                throw Stopping();
            if (_subscriptions.Count >= _options.MaxLogReaders)
                throw new ControlException(ControlError.Unavailable,
                    $"too many readers of service logs (limit {_options.MaxLogReaders}); close some first");
            var subscription = new LogSubscription(NextId(), selector, options, share);
            _store.Read(state =>
            {
                subscription.Match(state);
                return 0;
            });
            _subscriptions.Add(subscription.Id, subscription);
            if (subscription.Follows)
                _following++;
            foreach (var nodeId in subscription.Nodes.ToList())
            {
                if (Wake(nodeId) || others)
                    continue;
                if (subscription.IsShare)
                    subscription.Forget(nodeId);
                else
                    subscription.Done(nodeId, $"node {nodeId} is not available");
            }
            subscription.EndWhenComplete();
            DispatchMetrics.LogReaders.Record(_subscriptions.Count);
            return subscription;
        }
    }

    private void Close(LogSubscription subscription)
    {
        lock (_lock)
        {
            _subscriptions.Remove(subscription.Id);
            if (subscription.Follows)
                _following--;
            // This releases the calls that wait to write to the reader.
            subscription.End(null);
            foreach (var nodeId in subscription.Nodes)
                Wake(nodeId);
            DispatchMetrics.LogReaders.Record(_subscriptions.Count);
        }
    }

    private ITimer GiveUpOnSilentAfter(LogSubscription subscription, TimeSpan patience) => _time.CreateTimer(_ =>
    {
        lock (_lock)
            subscription.GiveUpOnSilent(patience);
    }, null, patience, Timeout.InfiniteTimeSpan);

    private List<string> AskedBy(LogSubscription subscription)
    {
        lock (_lock)
            return [.. subscription.Nodes];
    }

    private void OnChanges(IReadOnlyList<Change> changes)
    {
        // This runs on the thread that applies the log, so it must cost nothing while no reader follows.
        if (_following == 0)
            return;
        lock (_lock)
        {
            var following = _subscriptions.Values.Where(s => s.Follows).ToList();
            foreach (var task in changes.OfType<TaskChange>().Select(c => c.New).OfType<TaskRecord>())
            {
                foreach (var subscription in following)
                {
                    if (subscription.Selects(task) && subscription.Add(task))
                        Wake(task.NodeId);
                }
            }
        }
    }

    private void OnReset()
    {
        lock (_lock)
        {
            foreach (var subscription in _subscriptions.Values.Where(s => s.Follows))
            {
                _store.Read(state =>
                {
                    subscription.Match(state);
                    return 0;
                });
                foreach (var nodeId in subscription.Nodes)
                    Wake(nodeId);
            }
        }
    }

    private bool Wake(string nodeId)
    {
        if (!_listeners.TryGetValue(nodeId, out var listeners))
            return false;
        foreach (var listener in listeners)
            listener.Wake();
        return true;
    }

    private static ControlException Stopping() => new(ControlError.Unavailable, "the manager is shutting down");

    private string NextId()
    {
        Span<byte> bytes = stackalloc byte[17];
        _random.NextBytes(bytes);
        return Wire.SwarmId.FromRandom(bytes);
    }
}
