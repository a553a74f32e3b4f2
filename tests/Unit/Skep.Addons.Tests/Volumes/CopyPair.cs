using System.Net;
using System.Net.Sockets;
using Skep.Volumes.Copying;

namespace Skep.UnitTests.Volumes;

/// <summary>Both sides of a copy of one volume, connected over loopback.</summary>
internal sealed class CopyPair : IDisposable
{
    public const string Volume = "volume";

    /// <summary>Far above a tick of the kernel's clock, and short enough to wait for.</summary>
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(100);

    private readonly TcpClient _near = new() { NoDelay = true, ReceiveTimeout = 120_000 };
    private readonly TcpClient _far;
    private readonly CopyTarget _target;
    private long _wireBytes;

    public CopyPair(string from, string to, OldCopy? old = null)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _near.Connect((IPEndPoint)listener.LocalEndpoint);
        _far = listener.AcceptTcpClient();
        _far.NoDelay = true;
        var source = new CopySource(Folders(from), Reader(_far), Writer(_far, bytes => SourceWrites?.Invoke(bytes)))
        {
            TimestampResolution = Resolution,
        };
        _ = Task.Factory.StartNew(source.Run, TaskCreationOptions.LongRunning);
        _target = new CopyTarget(Folders(to), Reader(_near), Writer(_near, bytes => TargetWrites?.Invoke(bytes)))
        {
            Old = old ?? new(),
        };
    }

    /// <summary>Called on the side's own thread before each of its writes.</summary>
    public Action<byte[]>? SourceWrites { get; set; }

    /// <inheritdoc cref="SourceWrites"/>
    public Action<byte[]>? TargetWrites { get; set; }

    /// <summary>In both directions.</summary>
    public long WireBytes => Interlocked.Read(ref _wireBytes);

    /// <summary>Waits until the next pass may trust the ctime of all changes so far.</summary>
    public static void Settle() => Thread.Sleep(Resolution * 1.2);

    public PassResult Pass(bool isLast = true) => _target.Pass(isLast, (_, _) => { }, isLasting: false);

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
    }

    private static Dictionary<string, string> Folders(string folder) => new() { [Volume] = folder };

    private static BinaryReader Reader(TcpClient client) => new(new BufferedStream(client.GetStream()));

    private BinaryWriter Writer(TcpClient client, Action<byte[]> observe) =>
        new(new ObservedStream(new BufferedStream(client.GetStream()), bytes =>
        {
            Interlocked.Add(ref _wireBytes, bytes.Length);
            observe(bytes);
        }));

    private sealed class ObservedStream(Stream inner, Action<byte[]> observe) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override void Write(byte[] buffer, int offset, int count)
        {
            observe(buffer[offset..(offset + count)]);
            inner.Write(buffer, offset, count);
        }

        public override void Flush() => inner.Flush();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
