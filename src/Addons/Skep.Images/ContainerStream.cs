using System.Text;

namespace Skep.Images;

/// <summary>An attached container as a connection: writes go to its stdin, and reads return its stdout. Output on stderr is a failure.</summary>
internal sealed class ContainerStream(Stream attached) : SequentialStream(FileAccess.ReadWrite)
{
    private const byte Stdout = 1;

    private readonly IAsyncEnumerator<(byte Kind, byte[] Content)> _frames = LogStream.ReadFramesAsync(attached, CancellationToken.None).GetAsyncEnumerator();
    private ReadOnlyMemory<byte> _rest;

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

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            attached.Dispose();
        base.Dispose(disposing);
    }
}
