namespace Skep.Operations.Containers;

/// <summary>Bounds the number and the time of TLS handshakes. The oldest gives way, so idle strangers cannot lock a manager out.</summary>
internal sealed class PendingHandshakes(int max, TimeSpan timeout) : IDisposable
{
    private readonly Queue<CancellationTokenSource> _recent = new();

    /// <returns>Ends the new handshake.</returns>
    public CancellationToken Begin()
    {
        if (_recent.Count == max)
            EndOldest();
        var limit = new CancellationTokenSource(timeout);
        _recent.Enqueue(limit);
        return limit.Token;
    }

    public void Dispose()
    {
        while (_recent.Count > 0)
            EndOldest();
    }

    private void EndOldest()
    {
        using var oldest = _recent.Dequeue();
        oldest.Cancel();
    }
}
