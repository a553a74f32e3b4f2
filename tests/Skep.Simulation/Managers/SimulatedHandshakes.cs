using Skep.Simulation.Engine;

namespace Skep.Simulation.Managers;

/// <summary>The handshake queue of a manager's cluster port, with its timeouts. One handshake runs at a time.</summary>
internal sealed class SimulatedHandshakes
{
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan BehindTime = TimeSpan.FromSeconds(10);

    private TimeSpan _busyUntil;
    private TimeSpan? _turnedAwayAt;

    /// <summary>How long one handshake takes.</summary>
    public TimeSpan Cost { get; set; }

    public bool IsBehind(TimeSpan now) => now - _turnedAwayAt < BehindTime;

    /// <exception cref="ConnectionLostException">The queue is too long.</exception>
    public async Task ShakeAsync(EventLoop loop)
    {
        if (Cost == TimeSpan.Zero)
            return;
        var start = _busyUntil > loop.Now ? _busyUntil : loop.Now;
        if (start - loop.Now > QueueTimeout)
        {
            await loop.Delay(QueueTimeout);
            _turnedAwayAt = loop.Now;
            throw new ConnectionLostException("the handshake has waited too long");
        }
        _busyUntil = start + Cost;
        await loop.Delay(_busyUntil - loop.Now);
    }
}
