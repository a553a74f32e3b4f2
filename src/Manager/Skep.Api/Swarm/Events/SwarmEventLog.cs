using System.Threading.Channels;

namespace Skep.Api.Swarm.Events;

/// <param name="NodeOwner">If it is about a node: whose that was then.</param>
internal sealed record SwarmEvent(Types.EventMessage Message, string NodeOwner);

/// <summary>
/// The cluster's events. The last <see cref="Kept"/> are stored for later requests. Each listener has a queue of limited length, and a slow listener loses its oldest
/// events, as in stock.
/// </summary>
internal sealed class SwarmEventLog : IDisposable
{
    public const int Kept = 256;

    public const int QueueLength = 1_024;

    private readonly ISwarmLifecycle _lifecycle;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private readonly Queue<SwarmEvent> _last = new();
    private readonly HashSet<Channel<SwarmEvent>> _listeners = [];
    private StateStore? _store;
    private IDisposable? _subscription;

    public SwarmEventLog(ISwarmLifecycle lifecycle, TimeProvider time)
    {
        _lifecycle = lifecycle;
        _time = time;
        lifecycle.Changed += Follow;
        Follow();
    }

    /// <summary>Returns the stored events, and a queue of all later ones. The caller must end it with <see cref="Forget"/>.</summary>
    public (IReadOnlyList<SwarmEvent> Past, Channel<SwarmEvent> Future) Listen()
    {
        var queue = Channel.CreateBounded<SwarmEvent>(new BoundedChannelOptions(QueueLength) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });
        lock (_lock)
        {
            _listeners.Add(queue);
            return ([.. _last], queue);
        }
    }

    public void Forget(Channel<SwarmEvent> listener)
    {
        lock (_lock)
            _listeners.Remove(listener);
    }

    public void Dispose()
    {
        _lifecycle.Changed -= Follow;
        lock (_lock)
        {
            _subscription?.Dispose();
            _subscription = null;
        }
    }

    /// <summary>Subscribes to the present store, which changes when this host joins or leaves a cluster.</summary>
    private void Follow()
    {
        lock (_lock)
        {
            var store = _lifecycle.Manager?.Store;
            if (ReferenceEquals(store, _store))
                return;
            _subscription?.Dispose();
            _store = store;
            _subscription = store?.Subscribe(Note);
        }
    }

    // This runs on the thread that applies the log.
    private void Note(IReadOnlyList<Change> changes)
    {
        var now = _time.GetUtcNow();
        foreach (var change in changes)
        {
            var message = change switch
            {
                TaskChange => null,
                ManagerChange manager => ManagerChanged(manager, now),
                _ => SwarmEventMaker.Make(change, now),
            };
            if (message is not null)
                Publish(new(message, OwnerOf(change)));
        }
    }

    private Types.EventMessage? ManagerChanged(ManagerChange change, DateTimeOffset now)
    {
        var host = (change.New ?? change.Old!).HostNodeId;
        var node = _store?.Read(state => state.Nodes.GetValueOrDefault(host));
        return node is null ? null : SwarmEventMaker.ManagerChanged(node, change.Old, change.New, now);
    }

    private string OwnerOf(Change change) => change switch
    {
        NodeChange node => node.Either.Owner,
        ManagerChange manager => _store?.Read(state => state.Nodes.GetValueOrDefault(manager.Either.HostNodeId))?.Owner ?? "",
        _ => "",
    };

    private void Publish(SwarmEvent message)
    {
        lock (_lock)
        {
            _last.Enqueue(message);
            if (_last.Count > Kept)
                _last.Dequeue();
            foreach (var listener in _listeners)
                listener.Writer.TryWrite(message);
        }
    }
}
