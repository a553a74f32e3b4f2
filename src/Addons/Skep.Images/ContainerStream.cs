using System.Text;

namespace Skep.Images;

/// <summary>An attached container as a connection: writes go to its stdin, and reads return its stdout. Output on stderr is a failure.</summary>
internal sealed class ContainerStream(Stream attached) : Stream
{
    private const byte Stdout = 1;

    private readonly IAsyncEnumerator<(byte Kind, byte[] Content)> _frames = LogStream.ReadFramesAsync(attached, CancellationToken.None).GetAsyncEnumerator();
    private ReadOnlyMemory<byte> _rest;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_rest.IsEmpty && await _frames.MoveNextAsync().AsTask().WaitAsync(cancellationToken))
            _rest = _frames.Current.Kind == Stdout ? _frames.Current.Content : throw new IOException(Encoding.UTF8.GetString(_frames.Current.Content).Trim());
        var count = Math.Min(buffer.Length, _rest.Length);
        _rest[..count].CopyTo(buffer);
        _rest = _rest[count..];
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await attached.WriteAsync(buffer, cancellationToken);
        await attached.FlushAsync(cancellationToken);
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("This connection is read asynchronously.");

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException("This connection is written asynchronously.");

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            attached.Dispose();
        base.Dispose(disposing);
    }
}
