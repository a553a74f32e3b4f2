using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Skep.Volumes.Copying;

/// <summary>The hashes of a copy's large files, from pass to pass. Only passes change the copy, so while the services wait, it reads just the blocks that the pass before wrote.</summary>
internal sealed class KnownHashes
{
    /// <summary>Enough for 128 GB of files that change. Further ones are read each time.</summary>
    private const long MostBytes = 128 << 20;

    /// <summary>A hash of zeros stands for one that is not known.</summary>
    private readonly ConcurrentDictionary<string, byte[]> _files = [];
    private readonly byte[] _part = new byte[Blocks.InPart * Blocks.Size];
    private readonly byte[] _hashes = new byte[Blocks.InPart * Blocks.HashSize];
    private long _bytes;

    public long Seed { get; } = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(8));

    /// <summary>Says how long a file is now; 0 if it is a new one.</summary>
    public void Resize(string path, long size)
    {
        _bytes -= _files.TryRemove(path, out var hashes) ? hashes.Length : 0;
        var needed = PlaceOf(size);
        if (size < _part.Length || _bytes + needed > MostBytes)
            return;
        Array.Resize(ref hashes, (int)needed);
        (_files[path], _bytes) = (hashes, _bytes + needed);
    }

    /// <summary>The hashes of a part, which has only whole blocks. They are valid until the next call.</summary>
    public ReadOnlySpan<byte> Of(string path, SafeFileHandle file, long at, int length)
    {
        var hashes = _files.TryGetValue(path, out var known) ? known.AsSpan((int)PlaceOf(at), (int)PlaceOf(length)) : _hashes.AsSpan(0, (int)PlaceOf(length));
        var step = known is null || !hashes.ContainsAnyExcept((byte)0) ? length : Blocks.Size;
        for (var done = 0; done < length; done += step)
        {
            var some = hashes.Slice((int)PlaceOf(done), (int)PlaceOf(step));
            if (known is not null && some.ContainsAnyExcept((byte)0))
                continue;
            Blocks.Read(file, _part.AsSpan(0, step), at + done);
            Blocks.Hash(_part.AsSpan(0, step), Seed, some);
        }
        return hashes;
    }

    public void Written(string path, long at, int length)
    {
        if (_files.TryGetValue(path, out var hashes) && PlaceOf(at) < hashes.Length)
            hashes.AsSpan((int)PlaceOf(at)..(int)Math.Min(hashes.Length, PlaceOf(at + length + Blocks.Size - 1))).Clear();
    }

    private static long PlaceOf(long at) => at / Blocks.Size * Blocks.HashSize;
}
