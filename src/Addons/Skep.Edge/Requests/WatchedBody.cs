using System.Diagnostics;

namespace Skep.Edge.Requests;

/// <summary>
/// The body of a large response, and a feature of its request. It measures the time that goes into waiting for the task,
/// which tells a slow task or network from a slow client.
/// </summary>
internal sealed class WatchedBody(Stream body) : SequentialStream(FileAccess.Read)
{
    /// <summary>Smaller ones fit into the socket's buffer, so a slow client cannot be what holds them up.</summary>
    public const int MinLength = 64 << 10;

    private const int SlowBytesPerSecond = 128 << 10;

    private TimeSpan _waited;
    private long _read;

    public bool IsSlow => _waited.TotalSeconds >= 1 && _read < _waited.TotalSeconds * SlowBytesPerSecond;

    public override long Position { get => _read; set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var began = Stopwatch.GetTimestamp();
        try
        {
            var count = await body.ReadAsync(buffer, cancellationToken);
            _read += count;
            return count;
        }
        finally
        {
            _waited += Stopwatch.GetElapsedTime(began);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            body.Dispose();
        base.Dispose(disposing);
    }
}
