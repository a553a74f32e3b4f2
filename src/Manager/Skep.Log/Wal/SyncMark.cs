using System.IO.Hashing;

namespace Skep.Log.Wal;

/// <summary>
/// Records how far the log is synced, in a small file beside the segments. Without it, a damaged last frame looks like a write that was torn before it was
/// acknowledged. The mark is written after each sync and before any acknowledgement, but is itself synced only when the log is idle or closed. So it costs no second
/// sync per write. It never claims too much: it is exact after a killed process, and may miss the last second after a power failure.
/// </summary>
/// <param name="LogId">See <see cref="SegmentHeader"/>.</param>
/// <param name="Length">The number of durable bytes in that segment.</param>
/// <param name="Checksum">The checksum of the frame that ends there; if there is none, the segment's <see cref="SegmentHeader.Previous"/>.</param>
internal readonly record struct SyncMark(ulong LogId, ulong Sequence, long Length, ulong Checksum)
{
    public const string FileName = "synced.mark";
    public const int Size = 48;

    private static ReadOnlySpan<byte> Magic => "SkepMRK\x1"u8;

    public void Encode(Span<byte> bytes)
    {
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], LogId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[24..], Length);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[32..], Checksum);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[40..], XxHash3.HashToUInt64(bytes[..40]));
    }

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static SyncMark? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < Size || !bytes.StartsWith(Magic) || BinaryPrimitives.ReadUInt64LittleEndian(bytes[40..]) != XxHash3.HashToUInt64(bytes[..40]))
            return null;
        return new SyncMark(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[24..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]));
    }
}
