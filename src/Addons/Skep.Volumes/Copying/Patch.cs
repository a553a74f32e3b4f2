using System.Runtime.Versioning;
using Skep.Volumes.Files;

namespace Skep.Volumes.Copying;

/// <summary>
/// Says which blocks a large file of the new copy has. It has holes in the place of all others, which are the same in
/// the old copy's file. So a database's changed pages are written, and not its whole files.
/// </summary>
/// <param name="oldSize">The new file has everything from the end of the last whole block on.</param>
[SupportedOSPlatform("linux")]
internal sealed class Patch(long oldSize)
{
    private readonly bool[] _isWritten = new bool[oldSize / Blocks.Size];

    /// <summary>The position from which the new file has all blocks.</summary>
    public long SharedSize { get; private set; } = oldSize / Blocks.Size * Blocks.Size;

    /// <summary>The bytes that <see cref="Apply"/> writes, for a new file of this size.</summary>
    public long BytesOf(long size) => Runs(0, SharedSize).Where(run => run.IsWritten).Sum(run => run.End - run.Begin) + size - SharedSize;

    /// <inheritdoc cref="IFileContent.Read"/>
    public int Read(OpenFile file, OpenFile old, Span<byte> buffer, long at)
    {
        var total = 0;
        foreach (var (begin, end, isWritten) in Runs(at, at + buffer.Length))
            total += (isWritten ? file : old).Read(buffer[(int)(begin - at)..(int)(end - at)], begin);
        return total;
    }

    /// <summary>Must precede each write to the new file.</summary>
    public void BeforeWrite(OpenFile file, OpenFile old, long at, long length)
    {
        for (var block = at / Blocks.Size * Blocks.Size; block < Math.Min(at + length, SharedSize); block += Blocks.Size)
        {
            if (!IsWritten(block) && (block < at || block + Blocks.Size > at + length))
                old.CopyTo(file, block, block + Blocks.Size);
            _isWritten[block / Blocks.Size] = true;
        }
    }

    /// <summary>Must precede each change of the new file's size.</summary>
    public void BeforeResize(OpenFile file, OpenFile old, long size)
    {
        if (size >= SharedSize)
            return;
        BeforeWrite(file, old, size, 1);
        SharedSize = size / Blocks.Size * Blocks.Size;
    }

    /// <summary>Gives the new file the blocks that it lacks.</summary>
    public void Complete(OpenFile file, OpenFile old)
    {
        foreach (var (begin, end, _) in Runs(0, SharedSize).Where(run => !run.IsWritten))
            old.CopyTo(file, begin, end);
    }

    /// <summary>Gives the old file the new content.</summary>
    public void Apply(OpenFile file, OpenFile old)
    {
        var (size, block) = (file.Look().Size, new byte[Blocks.Size]);
        for (long at = 0; at < SharedSize; at += Blocks.Size)
        {
            if (!IsWritten(at))
                continue;
            file.Read(block, at);
            if (block.AsSpan().ContainsAnyExcept((byte)0))
                old.Write(block, at);
            else
                old.Zero(at, block.Length);
        }
        old.Resize(SharedSize);
        file.CopyTo(old, SharedSize, size);
        old.Resize(size);
    }

    private bool IsWritten(long at) => at >= SharedSize || _isWritten[at / Blocks.Size];

    private IEnumerable<(long Begin, long End, bool IsWritten)> Runs(long at, long end)
    {
        while (at < end)
        {
            var (begin, isWritten) = (at, IsWritten(at));
            while (at < end && IsWritten(at) == isWritten)
                at = Math.Min(end, ((at / Blocks.Size) + 1) * Blocks.Size);
            yield return (begin, at, isWritten);
        }
    }
}
