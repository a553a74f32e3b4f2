using Skep.View;

namespace Skep.Api.Swarm.View;

/// <summary>
/// Pictures that include every change before the request. Requests share them, and wait between two, so that readers
/// cannot spend more than a fifth of one CPU on them.
/// </summary>
/// <param name="version">That of the state, as a picture has it.</param>
internal sealed class FreshPictures(Func<ClusterPicture> take, Func<string> version, TimeProvider time) : IDisposable
{
    private const int PausePerCost = 4;

    /// <summary>Some problems come with time, and not with a change.</summary>
    private static readonly TimeSpan s_maxAge = TimeSpan.FromMilliseconds(500);

    /// <summary>Clients time out after 30 seconds.</summary>
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _one = new(1);
    private ClusterPicture? _last;
    private ITimer? _forget;
    private long _began;
    private long _ended;

    public async Task<ClusterPicture> GetAsync(CancellationToken cancellation)
    {
        var asked = time.GetTimestamp();
        await _one.WaitAsync(cancellation);
        try
        {
            if (_last is { } last && (_began > asked || last.Version == version()))
                return last;
            var pause = time.GetElapsedTime(_began, _ended) * PausePerCost;
            if ((pause < s_maxPause ? pause : s_maxPause) - time.GetElapsedTime(_ended) is { Ticks: > 0 } rest)
                await Task.Delay(rest, time, cancellation);

            var began = time.GetTimestamp();
            var picture = take();
            _ = picture.Overview;
            _forget?.Dispose();
            (_last, _began, _ended) = (picture, began, time.GetTimestamp());
            _forget = time.CreateTimer(_ => _last = null, null, s_maxAge, Timeout.InfiniteTimeSpan);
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
