namespace Skep.Security;

/// <summary>Logs each refusal in one line. The number of lines is limited, because any host on the network can cause refusals.</summary>
public sealed class RefusalLog(TimeProvider time, ILogger<RefusalLog> logger)
{
    /// <summary>The most lines in one <see cref="Window"/>. It is enough for a few hundred nodes that all use an old token.</summary>
    private const int MaxLines = 200;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private TimeSpan _windowEnd;
    private int _lines;
    private int _dropped;

    /// <summary>Logs a refused connection.</summary>
    public void Connection(object? address, string reason)
    {
        SecurityMetrics.Refused("connection");
        if (MayWrite())
            logger.ConnectionRefused(address, reason);
    }

    /// <summary>Logs a refused call.</summary>
    /// <param name="nodeId">The node in the caller's certificate; null without a certificate.</param>
    public void Call(string method, string address, string? nodeId, string reason)
    {
        SecurityMetrics.Refused("call");
        if (MayWrite())
            logger.CallRefused(method, address, nodeId ?? "no certificate", reason);
    }

    /// <summary>Logs a refused certificate request, and returns the error for its caller.</summary>
    public RpcException Refuse(ServerCallContext context, StatusCode code, string reason)
    {
        ArgumentNullException.ThrowIfNull(context);
        Certificate(context.Peer, reason);
        return new RpcException(new Status(code, reason));
    }

    /// <summary>Logs a refused certificate request.</summary>
    public void Certificate(string address, string reason)
    {
        SecurityMetrics.Refused("certificate");
        if (MayWrite())
            logger.NoCertificate(address, reason);
    }

    private bool MayWrite()
    {
        int dropped;
        lock (_lock)
        {
            var now = time.GetElapsedTime(0);
            if (now < _windowEnd)
            {
                if (_lines++ < MaxLines)
                    return true;
                _dropped++;
                return false;
            }
            dropped = _dropped;
            _windowEnd = now + Window;
            _lines = 1;
            _dropped = 0;
        }
        if (dropped > 0)
            logger.RefusalsDropped(dropped);
        return true;
    }
}
