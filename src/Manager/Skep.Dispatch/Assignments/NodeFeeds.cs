using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Skep.Dispatch.Sessions;

namespace Skep.Dispatch.Assignments;

/// <summary>Passes every committed change to the streams of the nodes that it concerns.</summary>
public sealed class NodeFeeds : IDisposable
{
    /// <summary>A node with up to this many tasks soon reports all of them, even while other nodes report.</summary>
    private const int ShortBacklog = 64;

    private readonly StateStore _store;
    private readonly ConcurrentDictionary<string, ImmutableArray<NodeFeed>> _byNode = new();
    // The changed tasks that nodes must be told of, and how many each service has of them. Both are empty between two calls of OnChanges.
    private readonly List<TaskRecord> _tasks = [];
    private readonly Dictionary<string, int> _ofService = [];
    private readonly IDisposable _subscription;

    public NodeFeeds(StateStore store)
    {
        _store = store;
        _subscription = store.Subscribe(OnChanges, OnReset);
    }

    /// <summary>Raised when a node with many tasks, also one of another manager, gets an urgent one.</summary>
    internal event Action? UrgentTaskChanged;

    /// <summary>Opens a feed of one node's changes. Open it before you read the state, so that no change is missed.</summary>
    /// <param name="ofTasks">See <see cref="NodeFeed"/>.</param>
    /// <param name="onNews">See <see cref="NodeFeed"/>.</param>
    internal NodeFeed Open(string nodeId, bool ofTasks, Action<bool> onNews)
    {
        var feed = new NodeFeed(nodeId, ofTasks, onNews, Close);
        _byNode.AddOrUpdate(nodeId, static (_, feed) => [feed], static (_, feeds, feed) => feeds.Add(feed), feed);
        return feed;
    }

    /// <summary>Wakes the node's session stream, which has news that is not in the state.</summary>
    internal void Wake(string nodeId) => Tell(nodeId, null);

    public void Dispose() => _subscription.Dispose();

    private void Close(NodeFeed feed)
    {
        // Another stream of the node may open or close at the same time. Then this tries again.
        while (_byNode.TryGetValue(feed.NodeId, out var feeds))
        {
            var rest = feeds.Remove(feed);
            if (rest.IsEmpty ? _byNode.TryRemove(KeyValuePair.Create(feed.NodeId, feeds)) : _byNode.TryUpdate(feed.NodeId, rest, feeds))
                return;
        }
    }

    private void OnChanges(IReadOnlyList<Change> changes)
    {
        foreach (var change in changes)
        {
            switch (change)
            {
                case TaskChange { Old: { } old, New: { } now } when ToldTask.IsOfNoInterest(old, now):
                    break;
                case TaskChange { Either: { NodeId.Length: > 0 } task }:
                    _tasks.Add(task);
                    CollectionsMarshal.GetValueRefOrAddDefault(_ofService, task.ServiceId, out _)++;
                    break;
                case NodeChange moved when TrustedNodes.PublicAddressOf(moved.Old) != TrustedNodes.PublicAddressOf(moved.New):
                case ClusterChange cluster when SessionMessages.Show(cluster):
                case ManagerChange:
                    foreach (var nodeId in _byNode.Keys)
                        Tell(nodeId, null);
                    break;
                case NodeChange { New: { } node }:
                    Tell(node.Id, null);
                    break;
            }
        }
        // A task is urgent when few tasks of its service have changed: a service of one replica must not wait behind thousands of tasks of another.
        foreach (var task in _tasks)
            Tell(task.NodeId, task.Id, IsUrgent(task));
        if (_tasks.Exists(task => IsUrgent(task) && _store.Read(task.NodeId, HasManyTasks)))
            UrgentTaskChanged?.Invoke();
        _tasks.Clear();
        _ofService.Clear();
    }

    private bool IsUrgent(TaskRecord task) => _ofService[task.ServiceId] <= SmallServices.MaxTasks;

    private static bool HasManyTasks(ClusterState state, string nodeId) => state.Tasks.OnNode(nodeId).Count > ShortBacklog;

    // The whole state was replaced. Every node must open a new session, which reads everything anew.
    private void OnReset()
    {
        foreach (var feeds in _byNode.Values)
        {
            foreach (var feed in feeds)
                feed.Break();
        }
    }

    private void Tell(string nodeId, string? taskId, bool isUrgent = false)
    {
        if (nodeId.Length == 0 || !_byNode.TryGetValue(nodeId, out var feeds))
            return;
        foreach (var feed in feeds)
            feed.Tell(taskId, isUrgent);
    }
}

/// <summary>The changes that one stream has not looked at yet.</summary>
/// <param name="ofTasks">True: changes of the node's tasks. False: changes of the node itself, the cluster and the managers.</param>
/// <param name="onNews">Called on the thread that changes the state when there is news. True means that the news is urgent, or that the stream must end.</param>
internal sealed class NodeFeed(string nodeId, bool ofTasks, Action<bool> onNews, Action<NodeFeed> close) : IDisposable
{
    private readonly Lock _lock = new();
    private HashSet<string> _tasks = [];
    private bool _broken;

    public string NodeId => nodeId;

    /// <summary>Notes a changed task; null: the node itself, the cluster or the managers changed.</summary>
    public void Tell(string? taskId, bool isUrgent)
    {
        if ((taskId is null) == ofTasks)
            return;
        if (taskId is not null)
        {
            lock (_lock)
                _tasks.Add(taskId);
        }
        onNews(isUrgent);
    }

    /// <summary>Makes the stream end, because the state was replaced.</summary>
    public void Break()
    {
        lock (_lock)
            _broken = true;
        onNews(true);
    }

    /// <summary>Takes the tasks that were noted; null when the stream must end.</summary>
    public IReadOnlyCollection<string>? Take()
    {
        lock (_lock)
        {
            if (_broken)
                return null;
            var taken = _tasks;
            _tasks = [];
            return taken;
        }
    }

    public void Dispose() => close(this);
}
