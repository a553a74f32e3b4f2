namespace Skep.Storage;

/// <summary>
/// Changes swarm.json while this host is in a cluster. Several parts of the daemon change it at the same time, and no change may be lost. After <see cref="End"/>, the
/// file is no longer written.
/// </summary>
public sealed class SwarmNotes(Action<SwarmFile> write, SwarmFile present)
{
    private readonly Lock _lock = new();
    private volatile SwarmFile _present = present;
    private bool _isOver;

    public SwarmFile Present => _present;

    /// <returns>The changed content.</returns>
    public SwarmFile Change(Func<SwarmFile, SwarmFile> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        lock (_lock)
        {
            var next = change(_present);
            if (!_isOver)
                write(next);
            return _present = next;
        }
    }

    /// <summary>Stops the writing, because the host's next stage writes the file from now on.</summary>
    public void End()
    {
        lock (_lock)
            _isOver = true;
    }
}
