namespace Skep.View;

/// <summary>The last picture of a cluster, for all who look. However many they are, and however fast the cluster changes, it is taken anew only from time to time.</summary>
/// <param name="take">Takes a picture of the cluster as it is now.</param>
/// <param name="version">The cluster's present version, if that is cheaper to find out than a picture; else null.</param>
/// <param name="words">Adds to the overview what failing tasks said; null if nobody can.</param>
/// <param name="age">How old a picture of a changing cluster may be. Those that cost much may be older: at most 3 % of the time is spent on them.</param>
public sealed class PictureCache(Func<CancellationToken, Task<ClusterPicture>> take, Func<string?> version, LastWords? words, TimeSpan age, TimeProvider time) : IDisposable
{
    private const double ShareOfTime = 0.03;

    /// <summary>Time that was not spent is saved, so that a change after a rest is seen at once, and no more than this.</summary>
    private static readonly TimeSpan MostSaved = TimeSpan.FromMilliseconds(100);

    /// <summary>Some problems come with time, and not with a change.</summary>
    private static readonly TimeSpan LongestAge = TimeSpan.FromSeconds(3);

    /// <summary>When nobody looks any more, the picture's memory is given back.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(1);

    /// <summary>An answer waits no longer for what tasks said. It comes with the next one.</summary>
    private static readonly TimeSpan Listening = TimeSpan.FromMilliseconds(300);

    private readonly SemaphoreSlim _one = new(1);
    private ITimer? _forget;
    private ClusterPicture? _last;
    private long _taken;
    private TimeSpan _saved = MostSaved;

    public async Task<ClusterPicture> GetAsync(CancellationToken cancellation)
    {
        var now = version();
        await _one.WaitAsync(cancellation);
        try
        {
            _forget ??= time.CreateTimer(_ => _last = null, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _forget.Change(Idle, Timeout.InfiniteTimeSpan);
            var old = time.GetElapsedTime(_taken);
            var saved = _saved + (old * ShareOfTime);
            if (_last is { } last && (old <= (last.Version == now ? LongestAge : age) || saved < TimeSpan.Zero))
                return last;
            var began = time.GetTimestamp();
            var picture = await take(cancellation);
            // The overview is what nearly everybody asks for, and what costs most.
            _ = await Task.Run(() => picture.Overview, cancellation);
            saved = (saved < MostSaved ? saved : MostSaved) - time.GetElapsedTime(began);
            if (words is not null)
                await picture.AddLastWordsAsync(words, Listening, cancellation);
            (_last, _taken, _saved) = (picture, time.GetTimestamp(), saved);
            return picture;
        }
        finally
        {
            _one.Release();
        }
    }

    public void Dispose()
    {
        _forget?.Dispose();
        _one.Dispose();
    }
}
