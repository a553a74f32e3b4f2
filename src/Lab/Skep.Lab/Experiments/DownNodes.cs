namespace Skep.Lab.Experiments;

/// <summary>Follows the managers' events, and counts the engines that they mark as down. No engine of an experiment fails.</summary>
internal sealed class DownNodes
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly HashSet<string> _nodes = [];

    /// <summary>Valid once <see cref="WatchAsync"/> has ended.</summary>
    public int Count => _nodes.Count;

    /// <param name="managerNodes">Those of the managers' hosts, one of which may be killed.</param>
    public async Task WatchAsync(Func<SwarmApi> manager, IReadOnlySet<string> managerNodes, CancellationToken end)
    {
        // After a break, the managers repeat the events that they still have.
        var since = DateTimeOffset.UtcNow;
        try
        {
            for (; ; await Task.Delay(RetryInterval, end))
            {
                try
                {
                    await foreach (var change in manager().NodeEventsAsync(since, end))
                    {
                        if (change.Actor.Attributes.GetValueOrDefault("state.new") == "down" && !managerNodes.Contains(change.Actor.ID))
                            _nodes.Add(change.Actor.ID);
                    }
                }
                catch (Exception e) when (e is CommandException or IOException)
                {
                    // That manager was killed, or has no leader.
                }
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The experiment is over.
        }
    }
}
