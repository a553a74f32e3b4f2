using Microsoft.Win32.SafeHandles;
using static Skep.Volumes.Files.Libc;

namespace Skep.Volumes.Files;

/// <summary>The content of a file. Unlike .NET's own errors for a bare handle, these name the path.</summary>
internal sealed class OpenFile(SafeFileHandle handle, string path) : IDisposable
{
    public FileFacts Look() => Stat(handle, "") ?? throw Failure(path);

    /// <returns>How many bytes there were; less than asked for only at the end of the file.</returns>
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

    public void Resize(long size) => Check(ftruncate(handle, size), path);

    /// <inheritdoc cref="Disk.NextData"/>
    public (long Begin, long End) NextData(long from, long size) => Disk.NextData(handle, from, size);

    public void Dispose() => handle.Dispose();

    private int Transferred(int result) => result >= 0 ? result : Errno == EINTR ? 0 : throw Failure(path);
}
