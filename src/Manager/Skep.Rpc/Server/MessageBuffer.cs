using System.Buffers.Binary;

namespace Skep.Rpc.Server;

/// <summary>A message to send, with gRPC's prefix, in a rented buffer.</summary>
internal sealed class MessageBuffer : SerializationContext, IBufferWriter<byte>
{
    private const int SmallMessage = 256;

    private byte[]? _buffer;
    private int _end = MessageReader.PrefixBytes;
    private int _sent;

    public static MessageBuffer Of<T>(T message, Marshaller<T> marshaller)
    {
        var buffer = new MessageBuffer();
        marshaller.ContextualSerializer(message, buffer);
        buffer.Reserve(0);
        buffer._buffer[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(buffer._buffer.AsSpan(1), buffer._end - MessageReader.PrefixBytes);
        return buffer;
    }

    /// <summary>The bytes that were not sent yet.</summary>
    public ReadOnlySpan<byte> Rest => _buffer.AsSpan(_sent, _end - _sent);

    public void Sent(int bytes) => _sent += bytes;

    /// <summary>The size of the buffer in bytes.</summary>
    public int Size => _buffer?.Length ?? 0;

    /// <summary>How many bytes count as held for the caller; null while the message did not have to wait. <see cref="FrameOutput"/> sets it.</summary>
    public int? Held { get; set; }

    /// <summary>Returns the buffer. The message must not be used afterwards.</summary>
    public void Return()
    {
        if (_buffer is not null)
            Blocks.Return(_buffer);
        (_buffer, _end, _sent) = (null, 0, 0);
    }

    public override void SetPayloadLength(int payloadLength) => Reserve(payloadLength);

    public override IBufferWriter<byte> GetBufferWriter() => this;

    public override void Complete()
    {
        // The bytes are in the buffer already.
    }

    public override void Complete(byte[] payload)
    {
        ArgumentNullException.ThrowIfNull(payload);
        this.Write(payload);
    }

    public void Advance(int count) => _end += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 1));
        return _buffer.AsMemory(_end);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    [System.Diagnostics.CodeAnalysis.MemberNotNull(nameof(_buffer))]
    private void Reserve(int more)
    {
        if (_buffer is not null && _buffer.Length - _end >= more)
            return;
        var larger = Blocks.Rent(Math.Max(_end + more, _buffer is null ? SmallMessage : 2 * _buffer.Length));
        if (_buffer is not null)
        {
            _buffer.AsSpan(0, _end).CopyTo(larger);
            Blocks.Return(_buffer);
        }
        _buffer = larger;
    }
}
