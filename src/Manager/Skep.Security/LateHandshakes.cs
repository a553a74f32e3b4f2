namespace Skep.Security;

/// <summary>
/// Tracks whether nodes wait in vain for their handshakes. That delays evictions, so it counts only for addresses from
/// which a node has connected before.
/// </summary>
public sealed class LateHandshakes(TimeProvider time)
{
    private const int MaxOrigins = 100_000;

    /// <summary>Longer than an engine's pause between two attempts.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly HashSet<object> _authenticated = [];
    private long? _lastLate;

    /// <summary>Whether a node has lately waited too long for its handshake.</summary>
    public bool AreRecent
    {
        get
        {
            lock (_lock)
                return _lastLate is { } at && time.GetElapsedTime(at) < Recent;
        }
    }

    public void NoteAuthenticated(object origin)
    {
        lock (_lock)
        {
            if (_authenticated.Count >= MaxOrigins)
                _authenticated.Clear();
            _authenticated.Add(origin);
        }
    }

    public void NoteLate(object origin)
    {
        lock (_lock)
        {
            if (_authenticated.Contains(origin))
                _lastLate = time.GetTimestamp();
        }
    }
}
