using System.Threading.Channels;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Security.Keys;

/// <summary>
/// Keeps this manager's keys locked with the cluster's present unlock key. Each manager reads that key from its own committed state. So a manager that was down when
/// the key changed starts with the old key, and changes to the new one when it has caught up.
/// </summary>
/// <param name="changeDataKey">Makes the log use the newest data key.</param>
public sealed class UnlockKeyWatch(ManagerKeys keys, StateStore store, Func<Task> changeDataKey, TimeProvider time, ILogger<UnlockKeyWatch> logger)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(10);

    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var subscription = store.Subscribe(
            changes =>
            {
                if (changes.Any(change => change is ClusterChange))
                    LookAgain();
            },
            LookAgain);
        LookAgain();
        while (true)
        {
            await _news.Reader.ReadAsync(cancellation).ConfigureAwait(false);
            while (!await TryFollowAsync().ConfigureAwait(false))
                await Task.Delay(RetryAfter, time, cancellation).ConfigureAwait(false);
        }
    }

    private void LookAgain() => _news.Writer.TryWrite(true);

    private async Task<bool> TryFollowAsync()
    {
        try
        {
            if (store.Read(state => state.Cluster) is not { } cluster)
                return true;
            var wereLocked = keys.AreLocked;
            if (!keys.Relock(UnlockKey.Of(cluster), cluster.Meta.Version.Index))
            {
                if (wereLocked && !keys.AreLocked)
                    logger.KeysUnlocked();
                return true;
            }
            logger.KeysLocked();
            await changeDataKey().ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.KeysNotLocked(e.Message, RetryAfter.TotalSeconds);
            return false;
        }
    }
}
