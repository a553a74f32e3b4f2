using System.IO.Hashing;

namespace Skep.Log.Snapshots;

/// <summary>
/// The 16-byte header of each block in a snapshot file: the length of the sealed block (8) and its checksum (8). The checksum covers the block's number and, because
/// it is the seed of the next one, all earlier blocks. A block of length 0 ends the file; its checksum covers the total length.
/// </summary>
internal readonly record struct SnapshotBlock(long SealedLength, ulong Checksum)
{
    public const int HeaderSize = 16;

    /// <summary>Bytes of content per block: small enough to find damage early, large enough to make the cost of the headers negligible.</summary>
    public const int ContentBytes = 64 << 10;

    /// <summary>The limit is larger than the content, because the cipher adds some bytes.</summary>
    public const int MaxSealedBytes = ContentBytes + 1024;

    public static ulong ChecksumOf(ReadOnlySpan<byte> sealedBytes, long number, ulong previous)
    {
        Span<byte> prefix = stackalloc byte[12];
        BinaryPrimitives.WriteInt64LittleEndian(prefix, number);
        BinaryPrimitives.WriteInt32LittleEndian(prefix[8..], sealedBytes.Length);
        var hash = new XxHash3((long)previous);
        hash.Append(prefix);
        hash.Append(sealedBytes);
        return hash.GetCurrentHashAsUInt64();
    }

    public static ulong EndChecksum(long contentLength, long number, ulong previous)
    {
        Span<byte> length = stackalloc byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(length, contentLength);
        return ChecksumOf(length, number, previous);
    }

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64LittleEndian(bytes, SealedLength);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], Checksum);
    }

    public static SnapshotBlock Read(ReadOnlySpan<byte> bytes) =>
        new(BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));

    /// <summary>Writes the context for which a block is sealed: the file and the block's number.</summary>
    public static void WriteContext(Span<byte> context, ulong fileId, long number) =>
        new FramePlace(fileId, 0, number).WriteContext(context);
}
