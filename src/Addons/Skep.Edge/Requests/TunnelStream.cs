namespace Skep.Edge.Requests;

/// <summary>The client's side of an upgraded connection.</summary>
internal sealed class TunnelStream(Stream input, Stream output) : SequentialStream(FileAccess.ReadWrite)
{
    public Action? OnInputEnded { get; init; }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await input.ReadAsync(buffer, cancellationToken);
        if (count == 0 && !buffer.IsEmpty)
            OnInputEnded?.Invoke();
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        output.WriteAsync(buffer, cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

    public override void Flush() => output.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);
}
