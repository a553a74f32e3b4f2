using System.Buffers.Binary;

namespace Skep.Rpc;

/// <summary>Finds gRPC's messages in data that arrives in pieces of any size. It copies only unfinished messages.</summary>
internal abstract class MessageReader
{
    /// <summary>gRPC's prefix of each message: whether it is compressed, and its length.</summary>
    public const int PrefixBytes = 5;

    private byte[]? _part;
    private int _partLength;

    /// <summary>The size of the largest message in bytes.</summary>
    protected abstract int MaxMessageBytes { get; }

    /// <summary>Takes the next bytes. They are not used after the call.</summary>
    /// <exception cref="RpcException">The bytes are not messages that this server reads (Unimplemented), or a message is too large (ResourceExhausted).</exception>
    public void Take(ReadOnlyMemory<byte> data)
    {
        while (data.Length > 0)
        {
            if (_partLength == 0 && Whole(data.Span) is var whole and > 0 && whole <= data.Length)
            {
                Message(data[PrefixBytes..whole]);
                data = data[whole..];
                continue;
            }
            data = data[Keep(data.Span)..];
            if (_partLength >= PrefixBytes && Whole(_part) == _partLength)
            {
                Message(_part.AsMemory(PrefixBytes, _partLength - PrefixBytes));
                Forget();
            }
        }
    }

    /// <summary>Frees the memory of an unfinished message.</summary>
    public void Forget()
    {
        if (_part is { } part)
        {
            _part = null;
            Hold(-part.Length);
            Blocks.Return(part);
        }
        _partLength = 0;
    }

    /// <summary>Called when the memory for an unfinished message grows by this many bytes, or shrinks (a negative number).</summary>
    protected virtual void Hold(int bytes)
    {
    }

    /// <summary>Takes a message, without its prefix. The memory is valid only during the call.</summary>
    protected abstract void Message(ReadOnlyMemory<byte> message);

    /// <summary>The length of the message at the start of the data, with its prefix; 0 when the prefix is not complete.</summary>
    private int Whole(ReadOnlySpan<byte> data)
    {
        if (data.Length < PrefixBytes)
            return 0;
        if (data[0] != 0)
            throw new RpcException(new Status(StatusCode.Unimplemented, "compressed messages are not supported"));
        var length = BinaryPrimitives.ReadUInt32BigEndian(data[1..]);
        if (length > MaxMessageBytes)
            throw new RpcException(new Status(StatusCode.ResourceExhausted, $"received message larger than max ({length} vs. {MaxMessageBytes})"));
        return PrefixBytes + (int)length;
    }

    /// <summary>Copies the bytes that belong to the unfinished message, and returns how many there were.</summary>
    private int Keep(ReadOnlySpan<byte> data)
    {
        var wanted = _partLength < PrefixBytes ? PrefixBytes : Whole(_part);
        var taken = Math.Min(wanted - _partLength, data.Length);
        if (_part is null || _part.Length < _partLength + taken)
        {
            // The buffer grows with the data that arrives: a prefix alone must not allocate megabytes.
            var larger = Blocks.Rent(Math.Min(wanted, Math.Max(_partLength + taken, 2 * _partLength)));
            _part.AsSpan(0, _partLength).CopyTo(larger);
            Hold(larger.Length - (_part?.Length ?? 0));
            if (_part is not null)
                Blocks.Return(_part);
            _part = larger;
        }
        data[..taken].CopyTo(_part.AsSpan(_partLength));
        _partLength += taken;
        return taken;
    }
}
