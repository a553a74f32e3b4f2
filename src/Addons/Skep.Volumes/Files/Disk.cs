using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Skep.Volumes.Files;

/// <summary>
/// Calls of the system for what .NET's files do not have: owners, all kinds of files, extended attributes, holes. Names of files are any bytes, so paths have one character (Latin-1) for each byte.
/// </summary>
internal static partial class Disk
{
    private const int NotFound = 2;
    private const int NotSupported = 95;
    private const int NoData = 61;
    private const int BesideLinks = 0x100;
    private const int AtWorkingFolder = -100;
    private const uint BasicFacts = 0x7FF;
    private const uint BirthTime = 0x800;
    private const int NameInEntry = 19;
    private const int ReadWrite = 2;
    private const int Create = 0x40;
    private const int WithoutWaiting = 0x800;
    private const int CloseOnExec = 0x80000;
    private const int DataAfter = 3;
    private const int HoleAfter = 4;

    /// <summary>The flag with which open follows no link. It is another one on arm64.</summary>
    private static readonly int s_noLink = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x8000 : 0x20000;

    /// <returns>Null if there is no such file.</returns>
    public static unsafe FileFacts? Look(string path)
    {
        var facts = stackalloc byte[256];
        if (statx(AtWorkingFolder, Bytes(path), BesideLinks, BasicFacts | BirthTime, facts) != 0)
            return Marshal.GetLastPInvokeError() is NotFound or 20 ? null : throw Failure(path);
        var fields = new ReadOnlySpan<byte>(facts, 256);
        uint Number(int at) => BinaryPrimitives.ReadUInt32LittleEndian(new ReadOnlySpan<byte>(facts + at, 4));
        ulong Long(int at) => BinaryPrimitives.ReadUInt64LittleEndian(new ReadOnlySpan<byte>(facts + at, 8));
        ulong Device(int at) => ((ulong)Number(at) << 32) | Number(at + 4);
        Int128 Time(int at) => ((Int128)(long)Long(at) * 1_000_000_000) + Number(at + 8);
        return new FileFacts(BinaryPrimitives.ReadUInt16LittleEndian(fields[28..]), Number(20), Number(24), (long)Long(40), (long)Long(48) * 512, Number(16), Long(32), Device(136), Device(128), Time(112), (long)Time(96), (Number(0) & BirthTime) == 0 ? 0 : (long)Time(80));
    }

    /// <summary>The names of what is in a folder.</summary>
    public static unsafe List<string> Names(string folder)
    {
        var names = new List<string>();
        var stream = opendir(Bytes(folder));
        if (stream == 0)
            throw Failure(folder);
        try
        {
            while (readdir(stream) is var entry && entry != 0)
            {
                var name = MemoryMarshal.CreateReadOnlySpanFromNullTerminated((byte*)entry + NameInEntry);
                if (!name.SequenceEqual("."u8) && !name.SequenceEqual(".."u8))
                    names.Add(Encoding.Latin1.GetString(name));
            }
            return Marshal.GetLastPInvokeError() == 0 ? names : throw Failure(folder);
        }
        finally
        {
            _ = closedir(stream);
        }
    }

    /// <returns>Null if there is no such file any more.</returns>
    public static SafeFileHandle? OpenToRead(string path) => Open(path, WithoutWaiting | s_noLink) is { IsInvalid: false } file ? file : Marshal.GetLastPInvokeError() == NotFound ? null : throw Failure(path);

    /// <summary>Opens a file to read and write, which is made if it is missing.</summary>
    public static SafeFileHandle OpenToWrite(string path) => Open(path, ReadWrite | Create | s_noLink) is { IsInvalid: false } file ? file : throw Failure(path);

    /// <summary>Makes anything that has no content: a folder, a pipe, a device.</summary>
    public static void Make(string path, FileFacts like) => Check(like.Kind == FileKind.Folder ? mkdir(Bytes(path), 0x1C0) : mknod(Bytes(path), like.Mode, Number(like.Device)), path);

    public static void MakeLink(string path, string target) => Check(symlink(Bytes(target), Bytes(path)), path);

    /// <summary>Gives a file a second name.</summary>
    public static void MakeName(string path, string present) => Check(link(Bytes(present), Bytes(path)), path);

    public static void Rename(string path, string to) => Check(rename(Bytes(path), Bytes(to)), path);

    public static string TargetOf(string link)
    {
        var target = new byte[4096];
        var length = readlink(Bytes(link), target, target.Length);
        return length >= 0 ? Encoding.Latin1.GetString(target, 0, (int)length) : throw Failure(link);
    }

    /// <summary>Removes a file, or a folder with all that is in it.</summary>
    public static void Remove(string path)
    {
        if (Look(path) is not { } facts)
            return;
        if (facts.Kind != FileKind.Folder)
        {
            Check(unlink(Bytes(path)), path);
            return;
        }
        foreach (var name in Names(path))
            Remove($"{path}/{name}");
        Check(rmdir(Bytes(path)), path);
    }

    /// <summary>Gives a file the owner, the permissions and the time of another one. Its attributes come before the time, and after the owner, whose change takes some away.</summary>
    public static void MakeLike(string path, FileFacts facts, IReadOnlyDictionary<string, byte[]> attributes)
    {
        var bytes = Bytes(path);
        Check(lchown(bytes, facts.Owner, facts.Group), path);
        if (facts.Kind != FileKind.Link)
            Check(chmod(bytes, facts.Permissions), path);
        var present = AttributesOf(path);
        foreach (var name in present.Keys.Where(name => !attributes.ContainsKey(name)))
            Check(lremovexattr(bytes, Bytes(name)), path);
        foreach (var (name, value) in attributes.Where(wanted => !present.TryGetValue(wanted.Key, out var there) || !there.AsSpan().SequenceEqual(wanted.Value)))
            SetAttribute(path, name, value);
        long[] times = [(long)(facts.Modified / 1_000_000_000), (long)(facts.Modified % 1_000_000_000), (long)(facts.Modified / 1_000_000_000), (long)(facts.Modified % 1_000_000_000)];
        Check(utimensat(AtWorkingFolder, bytes, times, BesideLinks), path);
    }

    /// <summary>Extended attributes, access control lists among them.</summary>
    public static Dictionary<string, byte[]> AttributesOf(string path)
    {
        var found = new Dictionary<string, byte[]>();
        var bytes = Bytes(path);
        var names = new byte[Math.Max(0, llistxattr(bytes, null, 0))];
        if (names.Length == 0)
            return found;
        var length = llistxattr(bytes, names, names.Length);
        foreach (var name in Encoding.Latin1.GetString(names, 0, (int)Math.Max(0, length)).Split('\0', StringSplitOptions.RemoveEmptyEntries))
        {
            // Labels of security modules belong to a host, and ours says something of this copy alone.
            if (name is CopyMark.Attribute or "security.selinux" or "security.ima" or "security.evm" || name.StartsWith("trusted.", StringComparison.Ordinal))
                continue;
            if (AttributeOf(path, name) is { } value)
                found[name] = value;
        }
        return found;
    }

    /// <returns>Null if the file does not have it.</returns>
    public static byte[]? AttributeOf(string path, string name)
    {
        var value = new byte[Math.Max(0, lgetxattr(Bytes(path), Bytes(name), null, 0))];
        var length = lgetxattr(Bytes(path), Bytes(name), value, value.Length);
        return length >= 0 ? value[..(int)length] : Marshal.GetLastPInvokeError() is NoData or NotFound or NotSupported ? null : throw Failure(path);
    }

    public static void SetAttribute(string path, string name, byte[] value) => Check(lsetxattr(Bytes(path), Bytes(name), value, value.Length, 0), path);

    public static void RemoveAttribute(string path, string name) => Check(lremovexattr(Bytes(path), Bytes(name)), path);

    /// <summary>The next part of a file with data, from a position on. It is empty, and at the file's end, if only a hole is left.</summary>
    public static (long Begin, long End) NextData(SafeFileHandle file, long from, long size)
    {
        var begin = lseek(file, from, DataAfter);
        if (begin < 0 || begin >= size)
            return (size, size);
        var end = lseek(file, begin, HoleAfter);
        return (begin, end < 0 || end > size ? size : end);
    }

    /// <summary>Brings all that was written to the disk. What programs change in mapped files from now on changes the files' times again.</summary>
    public static void Flush(string folder)
    {
        using var opened = Open(folder, WithoutWaiting);
        Check(opened.IsInvalid ? -1 : syncfs(opened), folder);
    }

    /// <summary>Brings one file to the disk, or the names in one folder.</summary>
    public static void FlushOne(string path)
    {
        using var opened = Open(path, WithoutWaiting);
        Check(opened.IsInvalid ? -1 : fsync(opened), path);
    }

    /// <summary>The bytes that are available on the file system of a path, without those reserved for root.</summary>
    public static long FreeSpace(string path)
    {
        // struct statvfs: f_frsize is the second field, and f_bavail the fifth.
        var fields = new long[16];
        Check(statvfs(Bytes(path), fields), path);
        return fields[1] * fields[4];
    }

    /// <summary>From now on this process sees nothing but a folder, wherever links in it lead.</summary>
    public static void StayIn(string folder)
    {
        Check(chroot(Bytes(folder)), folder);
        Check(chdir("/\0"u8.ToArray()), folder);
    }

    private static SafeFileHandle Open(string path, int flags) => new(open(Bytes(path), flags | CloseOnExec, 0x180), ownsHandle: true);

    private static byte[] Bytes(string path)
    {
        var bytes = new byte[path.Length + 1];
        Encoding.Latin1.GetBytes(path, bytes);
        return bytes;
    }

    /// <summary>A device's number as mknod wants it.</summary>
    private static ulong Number(ulong device)
    {
        var (major, minor) = (device >> 32, device & uint.MaxValue);
        return ((major & 0xFFFFF000) << 32) | ((major & 0xFFF) << 8) | ((minor & 0xFFFFFF00) << 12) | (minor & 0xFF);
    }

    private static void Check(int result, string path)
    {
        if (result != 0)
            throw Failure(path);
    }

    private static IOException Failure(string path) => new($"{Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(path))}: {Marshal.GetLastPInvokeErrorMessage()}");

#pragma warning disable IDE1006, SYSLIB1054 // These are the names of the C library.
    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int statx(int folder, byte[] path, int flags, uint mask, byte* facts);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint opendir(byte[] path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint readdir(nint folder);

    [LibraryImport("libc")]
    private static partial int closedir(nint folder);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int open(byte[] path, int flags, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int mkdir(byte[] path, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int mknod(byte[] path, uint mode, ulong device);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int symlink(byte[] target, byte[] path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int link(byte[] present, byte[] path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int rename(byte[] path, byte[] to);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint readlink(byte[] path, byte[] target, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unlink(byte[] path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int rmdir(byte[] path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int lchown(byte[] path, uint owner, uint group);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int chmod(byte[] path, uint mode);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int utimensat(int folder, byte[] path, long[] times, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint llistxattr(byte[] path, byte[]? names, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint lgetxattr(byte[] path, byte[] name, byte[]? value, nint size);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int lsetxattr(byte[] path, byte[] name, byte[] value, nint size, int flags);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int lremovexattr(byte[] path, byte[] name);

    [LibraryImport("libc", SetLastError = true)]
    private static partial long lseek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int statvfs(byte[] path, [Out] long[] fields);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int syncfs(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle file);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int chroot(byte[] path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int chdir(byte[] path);
#pragma warning restore IDE1006, SYSLIB1054
}
