namespace Skep.Volumes.Copying;

/// <summary>
/// The block hashes of the target's large files, from pass to pass. Only passes change the target, so it need not
/// read these files while the services are stopped.
/// </summary>
internal sealed class KnownHashes
{
    /// <summary>128 MB of hashes, for 128 GB of files. Further files are read each time.</summary>
    private const long MaxHashes = 8 << 20;

    private readonly Dictionary<string, UInt128[]> _files = [];
    private long _count;

    /// <param name="present">The size that the file has now; 0 for a new one.</param>
    /// <param name="expected">The size that it will have.</param>
    /// <returns>One hash for each whole block, 0 if it is not known; null if none are kept for this file.</returns>
    public UInt128[]? Of(string path, long present, long expected)
    {
        var hashes = Forget(path);
        var size = Math.Max(present, expected);
        if (size < Blocks.PartSize || _count + (size / Blocks.Size) > MaxHashes)
            return null;
        Array.Resize(ref hashes, (int)(size / Blocks.Size));
        hashes.AsSpan((int)(present / Blocks.Size)).Clear();
        _files[path] = hashes;
        _count += hashes.Length;
        return hashes;
    }

    public bool Has(string path) => _files.ContainsKey(path);

    public UInt128[]? Forget(string path)
    {
        _count -= _files.Remove(path, out var hashes) ? hashes.Length : 0;
        return hashes;
    }

    /// <summary>Brings a file's hashes up to date after a write.</summary>
    public static void Written(UInt128[]? hashes, long at, ReadOnlySpan<byte> bytes, Blocks blocks)
    {
        for (var index = at / Blocks.Size; index < hashes?.Length && index * Blocks.Size < at + bytes.Length; index++)
        {
            var offset = (int)((index * Blocks.Size) - at);
            var isWhole = offset >= 0 && offset + Blocks.Size <= bytes.Length;
            hashes[index] = isWhole ? blocks.Hash(bytes.Slice(offset, Blocks.Size)) : 0;
        }
    }
}
