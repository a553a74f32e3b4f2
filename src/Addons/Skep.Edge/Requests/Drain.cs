using Microsoft.AspNetCore.Http;

namespace Skep.Edge.Requests;

/// <summary>
/// Lets an edge that must stop finish its open requests while it still accepts new ones. Its successor needs the same
/// ports, and cannot start before it has ended.
/// </summary>
internal sealed class Drain
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);

    private int _open;
    private volatile bool _hasBegun;

    public bool HasBegun => _hasBegun;

    /// <summary>Upgraded connections and later requests are not waited for.</summary>
    public OpenRequest Enter(HttpContext http)
    {
        if (_hasBegun || ForwardedRequest.IsUpgrade(http) || ForwardedRequest.IsExtendedConnect(http))
            return default;
        Interlocked.Increment(ref _open);
        return new(this);
    }

    public async Task RunAsync(TimeSpan timeout)
    {
        _hasBegun = true;
        var began = TimeProvider.System.GetTimestamp();
        while (Volatile.Read(ref _open) > 0 && TimeProvider.System.GetElapsedTime(began) < timeout)
            await Task.Delay(s_poll);
    }

    public readonly struct OpenRequest(Drain? drain) : IDisposable
    {
        public void Dispose()
        {
            if (drain is not null)
                Interlocked.Decrement(ref drain._open);
        }
    }
}
