using System.IO.Hashing;
using System.Runtime.InteropServices;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>
/// Hashes the blocks of files, for one thread. Databases change their files in place, so a block is either the same
/// at the same position, or it is sent.
/// </summary>
/// <param name="seed">Another one for each copy, so that nobody can prepare two blocks with the same hash.</param>
internal sealed class Blocks(long seed)
{
    /// <summary>A page of most databases. The last block of a file may be shorter.</summary>
    public const int Size = 16 << 10;

    /// <summary>So many bytes are read, compared and sent at once.</summary>
    public const int PartSize = 64 * Size;

    private readonly byte[] _part = new byte[PartSize];
    private readonly UInt128[] _hashes = new UInt128[PartSize / Size];

    /// <summary>How many blocks have so many bytes.</summary>
    public static int CountOf(int length) => (length + Size - 1) / Size;

    public static ReadOnlySpan<byte> BlockOf(ReadOnlySpan<byte> part, int index) =>
        part[(index * Size)..Math.Min(part.Length, (index + 1) * Size)];

    public UInt128 Hash(ReadOnlySpan<byte> block) => XxHash128.HashToUInt128(block, seed);

    /// <returns>Bytes that are valid until the next call; fewer than asked for only at the end of the file.</returns>
    public ReadOnlySpan<byte> Read(IFileContent file, long at, int length) => _part.AsSpan(0, file.Read(_part.AsSpan(0, length), at));

    /// <summary>The hashes of a part's blocks, which are valid until the next call.</summary>
    /// <param name="known">The hashes of the file's whole blocks: 0 for those to be read, which are then filled in.</param>
    public ReadOnlySpan<UInt128> HashPart(IFileContent file, long at, int length, UInt128[]? known)
    {
        var hashes = _hashes.AsSpan(0, CountOf(length));
        var cached = known is null ? [] : known.AsSpan((int)(at / Size), length / Size);
        hashes.Clear();
        cached.CopyTo(hashes);
        for (var first = 0; first < hashes.Length; first++)
        {
            if (hashes[first] != 0)
                continue;
            var count = hashes[first..].IndexOfAnyExcept(UInt128.Zero) is >= 0 and var next ? next : hashes.Length - first;
            var bytes = Read(file, at + (first * Size), Math.Min(count * Size, length - (first * Size)));
            for (var index = 0; index < CountOf(bytes.Length); index++)
                hashes[first + index] = Hash(BlockOf(bytes, index));
            first += count;
        }
        hashes[..cached.Length].CopyTo(cached);
        return hashes;
    }

    /// <summary>A hash of the hashes of all blocks. It is not 0 for an empty file either.</summary>
    /// <param name="progress">Is told the bytes of each part.</param>
    public UInt128 Digest(IFileContent file, long size, UInt128[]? known = null, Action<long>? progress = null)
    {
        Span<UInt128> chain = stackalloc UInt128[2];
        chain[0] = (ulong)size + 1;
        for (long at = 0; at < size; at += PartSize)
        {
            var length = (int)Math.Min(PartSize, size - at);
            chain[1] = Hash(MemoryMarshal.AsBytes(HashPart(file, at, length, known)));
            chain[0] = Hash(MemoryMarshal.AsBytes(chain));
            progress?.Invoke(length);
        }
        return chain[0];
    }
}
