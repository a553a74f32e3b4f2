using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using static Skep.Volumes.Files.Libc;

namespace Skep.Volumes.Files;

/// <summary>
/// System calls for what .NET's files do not have: owners, all kinds of files, extended attributes, holes. File names
/// are any bytes, so paths have one character (Latin-1) for each byte.
/// </summary>
/// <remarks>
/// Symlinks are followed in all but the last component of a path. Below a directory that an application can write to,
/// use <see cref="OpenFolder"/>.
/// </remarks>
[SupportedOSPlatform("linux")]
internal static class Disk
{
    private static OpenFolder Working => OpenFolder.Working;

    /// <inheritdoc cref="OpenFolder.Look"/>
    public static FileFacts? Look(string path) => Working.Look(path);

    /// <summary>The names of what is in a folder. A symlink to it is followed.</summary>
    public static List<string> Names(string folder) => Working.Names(folder);

    /// <returns>Null if there is no such file any more.</returns>
    public static SafeFileHandle? OpenToRead(string path) =>
        Working.Open(path, O_NOFOLLOW) ?? (Errno == ENOENT ? null : throw Failure(path));

    /// <summary>Opens a file to read and write, which is made if it is missing.</summary>
    public static SafeFileHandle OpenToWrite(string path) => Working.OpenOrCreate(path);

    /// <inheritdoc cref="OpenFolder.Make"/>
    public static void Make(string path, FileFacts like) => Working.Make(path, like);

    public static void MakeLink(string path, string target) => Working.MakeLink(path, target);

    /// <summary>Makes a hard link.</summary>
    public static void MakeName(string path, string present) => Working.MakeHardLink(path, Working, present);

    public static void Rename(string path, string to) => Working.Move(path, Working, to);

    public static string TargetOf(string link) => Working.TargetOf(link) ?? throw Failure(link);

    /// <inheritdoc cref="OpenFolder.Remove"/>
    public static void Remove(string path) => Working.Remove(path);

    /// <inheritdoc cref="OpenFolder.MakeLike"/>
    public static void MakeLike(string path, FileFacts facts, IReadOnlyDictionary<string, byte[]> attributes) =>
        Working.MakeLike(path, facts, attributes);

    /// <inheritdoc cref="OpenFolder.SetDate"/>
    public static void SetDate(string path, FileFacts facts) => Working.SetDate(path, facts);

    /// <inheritdoc cref="ExtendedAttributes.ReadAll"/>
    public static Dictionary<string, byte[]> AttributesOf(string path) => Working.Attributes(path).ReadAll();

    /// <inheritdoc cref="ExtendedAttributes.Read"/>
    public static byte[]? AttributeOf(string path, string name) => Working.Attributes(path).Read(name);

    public static void SetAttribute(string path, string name, byte[] value) => Working.Attributes(path).Set(name, value);

    public static void RemoveAttribute(string path, string name) => Working.Attributes(path).Remove(name);

    /// <summary>The next part of a file with data, from a position on. It is empty, and at the file's end, if only a hole is left.</summary>
    public static (long Begin, long End) NextData(SafeFileHandle file, long from, long size)
    {
        var begin = lseek(file, from, SEEK_DATA);
        // Only ENXIO means a hole. After another error, reading decides.
        if (begin < 0 && Errno != ENXIO)
            return (from, size);
        if (begin < 0 || begin >= size)
            return (size, size);
        var end = lseek(file, begin, SEEK_HOLE);
        return (begin, end <= begin || end > size ? size : end);
    }

    /// <inheritdoc cref="OpenFolder.FlushFileSystem"/>
    public static void Flush(string folder)
    {
        using var opened = Working.Open(folder, 0) ?? throw Failure(folder);
        Check(syncfs(opened), folder);
    }

    /// <summary>Brings one file to the disk, or the names in one folder.</summary>
    public static void FlushOne(string path)
    {
        using var opened = Working.Open(path, 0) ?? throw Failure(path);
        Check(fsync(opened), path);
    }

    /// <summary>The bytes that are available on the file system of a path, without those reserved for root.</summary>
    public static long FreeSpace(string path)
    {
        // struct statvfs: f_frsize is the second field, and f_bavail the fifth.
        Span<long> fields = stackalloc long[16];
        Check(statvfs(Bytes(path), fields), path);
        return fields[1] * fields[4];
    }
}
