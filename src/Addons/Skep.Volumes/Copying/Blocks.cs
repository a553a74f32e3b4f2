using System.IO.Hashing;
using Microsoft.Win32.SafeHandles;

namespace Skep.Volumes.Copying;

/// <summary>Files are compared by the hashes of their blocks. Databases change theirs in place, so a block is the same at the same position, or it has to travel.</summary>
internal static class Blocks
{
    /// <summary>A page of most databases.</summary>
    public const int Size = 16 << 10;

    public const int HashSize = 16;

    /// <summary>Read and compared at once.</summary>
    public const int InPart = 64;

    /// <summary>The hashes of a part, which has only whole blocks.</summary>
    /// <param name="seed">Another one for each copy, so that nobody can prepare two blocks with the same hash.</param>
    public static void Hash(ReadOnlySpan<byte> part, long seed, Span<byte> hashes)
    {
        for (var at = 0; at < part.Length; at += Size)
            XxHash128.Hash(part.Slice(at, Size), hashes.Slice(at / Size * HashSize, HashSize), seed);
    }

    /// <returns>How many bytes there were; less than asked for only at the end of the file.</returns>
    public static int Read(SafeFileHandle file, Span<byte> buffer, long from)
    {
        var total = 0;
        for (int read; total < buffer.Length && (read = RandomAccess.Read(file, buffer[total..], from + total)) > 0;)
            total += read;
        return total;
    }
}
