using System.Buffers;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using static Skep.Volumes.Files.Libc;

namespace Skep.Volumes.Files;

internal interface IFileContent
{
    /// <returns>How many bytes there were; less than asked for only at the end of the file.</returns>
    int Read(Span<byte> buffer, long at);
}

/// <summary>The content of a file. Unlike .NET's own errors for a bare handle, these name the path.</summary>
[SupportedOSPlatform("linux")]
internal sealed class OpenFile(SafeFileHandle handle, string path) : IFileContent, IDisposable
{
    private const int CopyBufferSize = 1 << 20;

    public FileFacts Look() => Stat(handle, "") ?? throw Failure(path);

    public int Read(Span<byte> buffer, long at)
    {
        var total = 0;
        while (total < buffer.Length)
        {
            var read = (int)pread(handle, buffer[total..], buffer.Length - total, at + total);
            if (read == 0)
                break;
            total += Transferred(read);
        }
        return total;
    }

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        for (var total = 0; total < bytes.Length;)
            total += Transferred((int)pwrite(handle, bytes[total..], bytes.Length - total, at + total));
    }

    /// <summary>Makes a hole, or writes zeros where the file system cannot.</summary>
    public void Zero(long at, int length)
    {
        if (fallocate(handle, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at, length) != 0)
            Write(new byte[length], at);
    }

    /// <summary>Copies a range to the same position of a file that has a hole there. Holes stay holes.</summary>
    public void CopyTo(OpenFile target, long begin, long end)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(CopyBufferSize);
        for (var (at, dataEnd) = NextData(begin, end); at < end; (at, dataEnd) = NextData(dataEnd, end))
        {
            for (; at < dataEnd; at += CopyBufferSize)
                target.Write(buffer.AsSpan(0, Read(buffer.AsSpan(0, (int)Math.Min(CopyBufferSize, dataEnd - at)), at)), at);
        }
        ArrayPool<byte>.Shared.Return(buffer);
    }

    public void Resize(long size) => Check(ftruncate(handle, size), path);

    /// <inheritdoc cref="Disk.NextData"/>
    public (long Begin, long End) NextData(long from, long size) => Disk.NextData(handle, from, size);

    public void Dispose() => handle.Dispose();

    private int Transferred(int result) => result >= 0 ? result : Errno == EINTR ? 0 : throw Failure(path);
}
