namespace Skep.Dispatch.Logs;

/// <summary>One node's open stream of subscriptions. It remembers which subscriptions the node was told of.</summary>
/// <remarks>It compares them with the open subscriptions, so that messages for a node that reads slowly never pile up.</remarks>
internal sealed class LogListener(string nodeId, Action<LogListener> close) : IDisposable
{
    private readonly Signal _news = new();
    private readonly HashSet<string> _told = [];

    public string NodeId => nodeId;

    /// <summary>Notes that something may have changed for this node. The caller holds the broker's lock.</summary>
    public void Wake() => _news.Set();

    public Task WaitAsync(CancellationToken cancellation) => _news.WaitAsync(cancellation);

    /// <summary>Returns what the node must be told now. The caller holds the broker's lock.</summary>
    public List<Wire.SubscriptionMessage> Compare(IReadOnlyDictionary<string, LogSubscription> open)
    {
        var news = _told.Where(id => !open.ContainsKey(id)).Select(LogSubscription.Close).ToList();
        _told.RemoveWhere(id => !open.ContainsKey(id));
        foreach (var subscription in open.Values.Where(s => s.Wants(nodeId)))
        {
            if (_told.Add(subscription.Id))
                news.Add(subscription.Request);
        }
        return news;
    }

    /// <summary>Removes the stream, which has ended, from the broker.</summary>
    public void Dispose() => close(this);
}
