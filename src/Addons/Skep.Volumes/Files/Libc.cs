using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Skep.Volumes.Files;

/// <summary>The C library on x64 and arm64. Paths are as in <see cref="Disk"/>.</summary>
#pragma warning disable IDE1006, CA1707 // These are the names of the C library.
[SupportedOSPlatform("linux")]
internal static unsafe partial class Libc
{
    public const int EPERM = 1;
    public const int ENOENT = 2;
    public const int EINTR = 4;
    public const int ENXIO = 6;
    public const int ENOTDIR = 20;
    public const int EINVAL = 22;
    public const int ELOOP = 40;
    public const int ENODATA = 61;
    public const int ENOTSUP = 95;

    public const int AT_FDCWD = -100;
    public const int AT_SYMLINK_NOFOLLOW = 0x100;
    public const int AT_REMOVEDIR = 0x200;
    public const int AT_EMPTY_PATH = 0x1000;

    public const int O_RDWR = 2;
    public const int O_CREAT = 0x40;
    public const int O_NOCTTY = 0x100;
    public const int O_NONBLOCK = 0x800;
    public const int O_NOATIME = 0x40000;
    public const int O_CLOEXEC = 0x80000;
    public const int O_PATH = 0x200000;

    public const int SEEK_DATA = 3;
    public const int SEEK_HOLE = 4;

    public const int FALLOC_FL_KEEP_SIZE = 1;
    public const int FALLOC_FL_PUNCH_HOLE = 2;

    public static int O_DIRECTORY => IsArm64 ? 0x4000 : 0x10000;

    public static int O_NOFOLLOW => IsArm64 ? 0x8000 : 0x20000;

    public static int Errno => Marshal.GetLastPInvokeError();

    private static bool IsArm64 => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    /// <summary>A C string.</summary>
    public static byte[] Bytes(string path)
    {
        var bytes = new byte[path.Length + 1];
        Encoding.Latin1.GetBytes(path, bytes);
        return bytes;
    }

    /// <summary>The error of the last call, with its errno as the HResult, as in .NET's own exceptions.</summary>
    public static IOException Failure(string path, string? reason = null)
    {
        var errno = Errno;
        var shown = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(path));
        return new IOException($"{shown}: {reason ?? Marshal.GetPInvokeErrorMessage(errno)}", errno);
    }

    public static void Check(int result, string path)
    {
        if (result != 0)
            throw Failure(path);
    }

    /// <returns>Null if it fails.</returns>
    public static FileFacts? Stat(SafeFileHandle folder, string name)
    {
        const uint BasicStats = 0x7FF;
        const uint BirthTime = 0x800;
        var buffer = stackalloc byte[256];
        var flags = AT_SYMLINK_NOFOLLOW | (name.Length == 0 ? AT_EMPTY_PATH : 0);
        if (statx(folder, Bytes(name), flags, BasicStats | BirthTime, buffer) != 0)
            return null;
        // The offsets are those of struct statx.
        uint U32(int at) => *(uint*)(buffer + at);
        long I64(int at) => *(long*)(buffer + at);
        ulong Device(int at) => ((ulong)U32(at) << 32) | U32(at + 4);
        Int128 Time(int at) => ((Int128)I64(at) * FileFacts.Second) + U32(at + 8);
        return new FileFacts(
            Mode: *(ushort*)(buffer + 28), Owner: U32(20), Group: U32(24), Size: I64(40), Allocated: I64(48) * 512,
            Links: U32(16), Inode: (ulong)I64(32), FileSystem: Device(136), Device: Device(128),
            Modified: Time(112), Changed: (long)Time(96), Birth: (U32(0) & BirthTime) == 0 ? 0 : (long)Time(80));
    }

    /// <summary>A <see cref="FileFacts.Device"/> as a dev_t.</summary>
    public static ulong MakeDev(ulong device)
    {
        var (major, minor) = (device >> 32, device & uint.MaxValue);
        return ((major & 0xFFFFF000) << 32) | ((major & 0xFFF) << 8) | ((minor & 0xFFFFFF00) << 12) | (minor & 0xFF);
    }

    [LibraryImport("libc", SetLastError = true)]
    public static partial int statx(SafeFileHandle folder, byte[] name, int flags, uint mask, byte* buffer);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int openat(SafeFileHandle folder, byte[] name, int flags, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint fdopendir(SafeFileHandle folder);

    [LibraryImport("libc", SetLastError = true)]
    public static partial byte* readdir(nint stream);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int closedir(nint stream);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int mkdirat(SafeFileHandle folder, byte[] name, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int mknodat(SafeFileHandle folder, byte[] name, uint mode, ulong device);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int symlinkat(byte[] target, SafeFileHandle folder, byte[] name);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int linkat(SafeFileHandle oldFolder, byte[] oldName, SafeFileHandle folder, byte[] name, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int renameat(SafeFileHandle oldFolder, byte[] oldName, SafeFileHandle folder, byte[] name);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint readlinkat(SafeFileHandle folder, byte[] name, Span<byte> target, nint size);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int unlinkat(SafeFileHandle folder, byte[] name, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fchownat(SafeFileHandle folder, byte[] name, uint owner, uint group, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fchmodat(SafeFileHandle folder, byte[] name, uint mode, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int utimensat(SafeFileHandle folder, byte[] name, ReadOnlySpan<long> times, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint llistxattr(byte[] path, Span<byte> names, nint size);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint lgetxattr(byte[] path, byte[] name, Span<byte> value, nint size);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int lsetxattr(byte[] path, byte[] name, byte[] value, nint size, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int lremovexattr(byte[] path, byte[] name);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint pread(SafeFileHandle file, Span<byte> buffer, nint size, long offset);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint pwrite(SafeFileHandle file, ReadOnlySpan<byte> buffer, nint size, long offset);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int ftruncate(SafeFileHandle file, long size);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial long lseek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fstatfs(SafeFileHandle file, Span<long> fields);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int statvfs(byte[] path, Span<long> fields);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int syncfs(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fsync(SafeFileHandle file);
}
