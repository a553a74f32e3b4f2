using Skep.Work;

namespace Skep.Volumes.Helpers;

internal sealed class NodeLostException(string node) : CommandException($"{node} is down");

/// <summary>Cancels work when a node that it needs is lost. Such a node sends nothing, so the work would wait for ever.</summary>
internal static class NodeWatch
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <param name="work">Gets a token that is cancelled when a node is lost.</param>
    /// <exception cref="NodeLostException">A node was lost.</exception>
    public static async Task<T> DuringAsync<T>(
        VolumeContext context, IReadOnlyList<Types.Node> nodes, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var done = new CancellationTokenSource();
        var working = work(stop.Token);
        var watching = FindLostAsync(context, nodes, done.Token);
        var lost = await Task.WhenAny((Task)working, watching) == watching ? await watching : null;
        (lost is null ? done : stop).CancelInline();
        try
        {
            return await working;
        }
        catch (Exception e) when (lost is not null && e is CommandException or IOException or OperationCanceledException)
        {
            throw new NodeLostException(lost);
        }
    }

    /// <returns>The first node that is lost; null if cancelled.</returns>
    private static async Task<string?> FindLostAsync(
        VolumeContext context, IReadOnlyList<Types.Node> nodes, CancellationToken done)
    {
        var poller = new Poller(context.Clock) { Interval = PollInterval };
        while (!done.IsCancellationRequested)
        {
            try
            {
                await poller.NextAsync(done);
                foreach (var node in nodes)
                {
                    // A node is unknown for a moment after the leader has changed.
                    if (await context.Api.Nodes.FindAsync(node.ID, done) is null or { Status.State: NodeState.Down })
                        return node.Description.Hostname;
                }
            }
            catch (Exception e) when (e is CommandException or OperationCanceledException)
            {
                // While the managers do not answer, no node counts as lost.
            }
        }
        return null;
    }
}
