using System.IO.Hashing;

namespace Skep.Log.Wal;

/// <summary>
/// The 64-byte header of a segment. Its length, the magic, the version byte and the trailing checksum are the same in every format version, so that a newer header
/// can be told from a damaged one.
/// </summary>
/// <param name="CipherScheme">See <see cref="IRecordCipher.Scheme"/>.</param>
/// <param name="LogId">A random number, created with the log. It makes frames of other logs invalid in this one.</param>
/// <param name="NodeId">The Raft member whose log this is.</param>
/// <param name="Sequence">The segment's number. The first segment has 1, and each new one has one more.</param>
/// <param name="Previous">The checksum of the last frame in the segment before; in the first segment, the log id.</param>
/// <param name="CipherKeyId">See <see cref="IRecordCipher.KeyId"/>.</param>
internal sealed record SegmentHeader(byte Version, byte CipherScheme, ulong LogId, ulong NodeId, ulong Sequence, ulong Previous, ulong CipherKeyId)
{
    public const int Size = 64;
    public const byte CurrentVersion = 1;

    private static ReadOnlySpan<byte> Magic => "SkepWAL\0"u8;

    public byte[] Encode()
    {
        var bytes = new byte[Size];
        Magic.CopyTo(bytes);
        bytes[8] = Version;
        bytes[9] = CipherScheme;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), LogId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), NodeId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(32), Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(40), Previous);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(48), CipherKeyId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(56), XxHash3.HashToUInt64(bytes.AsSpan(0, 56)));
        return bytes;
    }

    /// <summary>Returns null if the bytes are too few or damaged.</summary>
    /// <exception cref="LogVersionException">The header is intact, but of another format version.</exception>
    public static SegmentHeader? Decode(ReadOnlySpan<byte> bytes, string file)
    {
        if (bytes.Length < Size || !bytes.StartsWith(Magic)
            || BinaryPrimitives.ReadUInt64LittleEndian(bytes[56..]) != XxHash3.HashToUInt64(bytes[..56]))
        {
            return null;
        }
        if (bytes[8] != CurrentVersion)
            throw new LogVersionException($"{file} is of log format {bytes[8]}, this skepd knows {CurrentVersion}; upgrade skepd on this host");
        return new SegmentHeader(
            bytes[8],
            bytes[9],
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[48..]));
    }
}
