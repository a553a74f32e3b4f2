namespace Skep.Security;

/// <summary>
/// Lets only a few TLS handshakes begin at a time. When a manager was down, thousands of engines come back at once, and each handshake takes milliseconds of CPU. If
/// all began at once, none would end before its engine gives up (5 s).
/// </summary>
public sealed class HandshakeQueue(int places)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<object, LinkedList<TaskCompletionSource>> _waiting = [];
    private readonly Queue<object> _turns = [];
    private readonly LinkedList<TaskCompletionSource> _late = [];
    private int _free = places;

    /// <summary>
    /// Waits for a place. The addresses take turns, so an address that opens thousands of connections delays only itself. The newest connection of an address comes
    /// first: an engine that has waited long is about to give up, and its handshake would be wasted.
    /// </summary>
    /// <returns>Dispose it to give the place back. The next waiter continues on the thread that disposes it, and must leave that thread at once.</returns>
    /// <exception cref="OperationCanceledException">The caller no longer waits.</exception>
    public Task<IDisposable> EnterAsync(object origin, CancellationToken gone) => WaitAsync(() => Add(origin), gone);

    /// <summary>The same for a connection that has waited long already. It gets a place only when no other one waits.</summary>
    public Task<IDisposable> EnterLastAsync(CancellationToken gone) => WaitAsync(() => _late.AddFirst(new TaskCompletionSource()), gone);

    private async Task<IDisposable> WaitAsync(Func<LinkedListNode<TaskCompletionSource>> enqueue, CancellationToken gone)
    {
        gone.ThrowIfCancellationRequested();
        LinkedListNode<TaskCompletionSource>? waiter = null;
        lock (_lock)
        {
            if (_free > 0)
                _free--;
            else
                waiter = enqueue();
        }
        if (waiter is not null)
        {
            await using var _ = gone.Register(() => GiveUp(waiter, gone)).ConfigureAwait(false);
            await waiter.Value.Task.ConfigureAwait(false);
        }
        return new Place(this);
    }

    private LinkedListNode<TaskCompletionSource> Add(object origin)
    {
        if (!_waiting.TryGetValue(origin, out var line))
        {
            _waiting.Add(origin, line = []);
            _turns.Enqueue(origin);
        }
        return line.AddFirst(new TaskCompletionSource());
    }

    private void GiveUp(LinkedListNode<TaskCompletionSource> waiter, CancellationToken gone)
    {
        lock (_lock)
        {
            if (waiter.List is null)
                return; // the waiter has a place already
            waiter.List.Remove(waiter);
        }
        waiter.Value.TrySetCanceled(gone);
    }

    private void Leave()
    {
        TaskCompletionSource? next;
        lock (_lock)
        {
            next = Next();
            if (next is null)
                _free++;
        }
        next?.SetResult();
    }

    private TaskCompletionSource? Next()
    {
        while (_turns.TryDequeue(out var origin))
        {
            var line = _waiting[origin];
            var next = line.First;
            if (next is not null)
                line.RemoveFirst();
            if (line.Count > 0)
                _turns.Enqueue(origin);
            else
                _waiting.Remove(origin);
            if (next is not null)
                return next.Value;
        }
        if (_late.First is not { } late)
            return null;
        _late.RemoveFirst();
        return late.Value;
    }

    private sealed class Place(HandshakeQueue queue) : IDisposable
    {
        private HandshakeQueue? _queue = queue;

        public void Dispose() => Interlocked.Exchange(ref _queue, null)?.Leave();
    }
}
