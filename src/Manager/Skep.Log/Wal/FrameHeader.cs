using System.IO.Hashing;

namespace Skep.Log.Wal;

/// <summary>
/// The 24-byte header of a frame. A frame holds what one Ready writes. One sync makes it durable, and the next frame is written only after that. So an intact frame
/// proves that everything before it was durable: damage before an intact frame is never a torn write. Both checksums have the log's id as their seed, and cover the
/// segment's number, the frame's place in it and the checksum of the frame before. So a frame that was moved, or is left over from another file, is never valid.
/// </summary>
/// <param name="PayloadLength">Bytes after this header, without the padding to <see cref="Alignment"/>.</param>
/// <param name="Previous">The checksum of the frame before.</param>
/// <param name="Checksum">The checksum of the payload and its place.</param>
internal readonly record struct FrameHeader(int PayloadLength, ulong Previous, ulong Checksum)
{
    public const int Size = 24;

    /// <summary>Frames begin at multiples of this. So an intact frame can be found after a damaged one, whose length cannot be trusted.</summary>
    public const int Alignment = 8;

    /// <summary>A longer frame is refused when it is written, and treated as damage when it is read.</summary>
    public const int MaxPayloadBytes = 256 << 20;

    public int TotalLength => (Size + PayloadLength + Alignment - 1) & ~(Alignment - 1);

    /// <summary>Fills the first <see cref="Size"/> bytes of <paramref name="frame"/>, which already holds its payload and padding.</summary>
    public static FrameHeader Write(Span<byte> frame, int payloadLength, ulong previous, in FramePlace place)
    {
        var checksum = ChecksumOf(frame[Size..], previous, place);
        BinaryPrimitives.WriteInt32LittleEndian(frame, payloadLength);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[8..], previous);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[16..], checksum);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], HeaderChecksum(frame, place));
        return new FrameHeader(payloadLength, previous, checksum);
    }

    /// <summary>Returns false if the bytes are not an intact frame header for this place.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, in FramePlace place, out FrameHeader header)
    {
        header = default;
        if (bytes.Length < Size)
            return false;
        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes);
        if (length is <= 0 or > MaxPayloadBytes || BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]) != HeaderChecksum(bytes, place))
            return false;
        header = new FrameHeader(length, BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]), BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]));
        return true;
    }

    /// <summary>True if the payload and padding are intact.</summary>
    public bool Matches(ReadOnlySpan<byte> paddedPayload, in FramePlace place) => ChecksumOf(paddedPayload, Previous, place) == Checksum;

    private static ulong ChecksumOf(ReadOnlySpan<byte> paddedPayload, ulong previous, in FramePlace place)
    {
        Span<byte> prefix = stackalloc byte[24];
        BinaryPrimitives.WriteUInt64LittleEndian(prefix, place.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(prefix[8..], place.Offset);
        BinaryPrimitives.WriteUInt64LittleEndian(prefix[16..], previous);
        var hash = new XxHash3((long)place.LogId);
        hash.Append(prefix);
        hash.Append(paddedPayload);
        return hash.GetCurrentHashAsUInt64();
    }

    private static uint HeaderChecksum(ReadOnlySpan<byte> header, in FramePlace place)
    {
        Span<byte> bytes = stackalloc byte[36];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, place.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], place.Offset);
        header[..4].CopyTo(bytes[16..]);
        header[8..Size].CopyTo(bytes[20..]);
        return (uint)XxHash3.HashToUInt64(bytes, (long)place.LogId);
    }
}
