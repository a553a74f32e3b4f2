using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Skep.Edge.Requests;

/// <summary>
/// Closes connections that have no open request while memory is short. Each may hold megabytes of a request head that
/// its client never finishes. An HTTP/2 connection can do so beside an open request, so those go when it gets worse.
/// </summary>
internal sealed class MemoryGuard
{
    /// <summary>The heap size from which memory is short. By default, half of what the container allows.</summary>
    public long MaxHeapBytes { get; set; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2;

    /// <summary>Keeps the request's connection open until the result is disposed.</summary>
    public static Activity? Enter(HttpContext http) =>
        ((Activity?)http.Features[typeof(Activity)])?.Enter(HttpProtocol.IsHttp2(http.Request.Protocol));

    public ConnectionDelegate Watch(ConnectionDelegate next) => connection =>
    {
        var activity = new Activity();
        connection.Features.Set(activity);
        // Kestrel's heartbeat comes once a second.
        connection.Features.Get<IConnectionHeartbeatFeature>()?.OnHeartbeat(_ =>
        {
            if (activity.WasIdle() ? Excess() > 0 : activity.IsHttp2 && Excess() > MaxHeapBytes / 2)
                connection.Abort();
        }, activity);
        return next(connection);
    };

    private long Excess() => GC.GetTotalMemory(forceFullCollection: false) - MaxHeapBytes;

    internal sealed class Activity : IDisposable
    {
        private int _open;
        private int _wasActive = 1;

        public bool IsHttp2 { get; private set; }

        public Activity Enter(bool isHttp2)
        {
            IsHttp2 = isHttp2;
            Interlocked.Increment(ref _open);
            return this;
        }

        public void Dispose()
        {
            Volatile.Write(ref _wasActive, 1);
            Interlocked.Decrement(ref _open);
        }

        /// <summary>Whether no request was open since the last call.</summary>
        public bool WasIdle() => Volatile.Read(ref _open) == 0 && Interlocked.Exchange(ref _wasActive, 0) == 0;
    }
}
