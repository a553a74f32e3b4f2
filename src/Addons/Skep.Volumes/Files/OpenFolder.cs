using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using static Skep.Volumes.Files.Libc;

namespace Skep.Volumes.Files;

/// <summary>
/// An open directory. Its methods take the name of one entry and follow no symlink, so a walk stays in its tree,
/// whatever an application renames meanwhile.
/// </summary>
/// <remarks>
/// openat2 would need Linux 5.6. Extended attributes and chmod have no such calls on older kernels either, so they go
/// through /proc/self/fd.
/// </remarks>
[SupportedOSPlatform("linux")]
internal sealed class OpenFolder : IDisposable
{
    /// <summary>As deep as a path can reach. Each level takes a file descriptor and some stack.</summary>
    private const int MaxDepth = 2048;

    private const uint OwnerOnlyFile = 0x180;
    private const uint OwnerOnlyFolder = 0x1C0;

    private readonly SafeFileHandle _handle;
    private readonly string _prefix;
    private readonly string _procPrefix;
    private readonly int _depth;

    private OpenFolder(SafeFileHandle handle, string prefix, int depth)
    {
        (_handle, _prefix, _depth) = (handle, prefix, depth);
        _procPrefix = handle.DangerousGetHandle() == AT_FDCWD ? "" : $"{ProcPath(handle)}/";
    }

    /// <summary>The working directory, which takes whole paths for <see cref="Disk"/>.</summary>
    public static OpenFolder Working { get; } = new(new SafeFileHandle(AT_FDCWD, ownsHandle: false), "", 0);

    /// <summary>Whether its file system has no disk (tmpfs, ramfs or hugetlbfs).</summary>
    public bool IsInMemory
    {
        get
        {
            // struct statfs begins with f_type.
            Span<long> fields = stackalloc long[16];
            Check(fstatfs(_handle, fields), _prefix);
            return (uint)fields[0] is 0x01021994 or 0x858458F6 or 0x958458F6;
        }
    }

    /// <summary>
    /// Follows symlinks only up to the first entry of <see cref="VolumeLayout"/> in the path: from there on, it is
    /// within a volume.
    /// </summary>
    public static OpenFolder At(string path)
    {
        var names = path.Split('/');
        var trusted = names.TakeWhile(name => !VolumeLayout.IsReserved(name)).ToArray();
        var prefix = string.Concat(trusted.Select(name => $"{name}/"));
        var handle = Working.Open($"{prefix}.", O_DIRECTORY) ?? throw Failure(path);
        var folder = new OpenFolder(handle, prefix, 0);
        foreach (var name in names[trusted.Length..].Where(name => name.Length > 0))
        {
            using var parent = folder;
            folder = parent.Enter(name) ?? throw Failure(parent.PathOf(name));
        }
        return folder;
    }

    /// <summary>The path of an entry, for messages.</summary>
    public string PathOf(string name) => _prefix + name;

    /// <returns>Null if there is no such file.</returns>
    public FileFacts? Look(string name) =>
        Stat(_handle, name) ?? (Errno is ENOENT or ENOTDIR ? null : throw Failure(PathOf(name)));

    /// <returns>Null if it is gone, or is no directory.</returns>
    public OpenFolder? Enter(string name)
    {
        if (_depth == MaxDepth)
            throw Failure(PathOf(name), $"more than {MaxDepth} levels of directories");
        if (Open(name, O_DIRECTORY | O_NOFOLLOW) is { } handle)
            return new OpenFolder(handle, $"{PathOf(name)}/", _depth + 1);
        return Errno is ENOENT or ENOTDIR or ELOOP ? null : throw Failure(PathOf(name));
    }

    /// <param name="path">Only <see cref="Working"/> takes another one.</param>
    public unsafe List<string> Names(string path = ".")
    {
        const int NameOffset = 19;
        using var handle = Open(path, O_DIRECTORY) ?? throw Failure(PathOf(path));
        var stream = fdopendir(handle);
        if (stream == 0)
            throw Failure(PathOf(path));
        // closedir closes it.
        handle.SetHandleAsInvalid();
        try
        {
            var names = new List<string>();
            for (byte* entry; (entry = readdir(stream)) != null;)
            {
                var name = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(entry + NameOffset);
                if (!name.SequenceEqual("."u8) && !name.SequenceEqual(".."u8))
                    names.Add(Encoding.Latin1.GetString(name));
            }
            return Errno == 0 ? names : throw Failure(PathOf(path));
        }
        finally
        {
            _ = closedir(stream);
        }
    }

    /// <returns>Null if it is gone, or is a symlink or a socket.</returns>
    public OpenFile? OpenToRead(string name)
    {
        if (Open(name, O_NOFOLLOW) is { } handle)
            return new OpenFile(handle, PathOf(name));
        return Errno is ENOENT or ELOOP or ENXIO ? null : throw Failure(PathOf(name));
    }

    /// <summary>Opens a file, which is made if it is missing.</summary>
    public OpenFile OpenToWrite(string name) => new(OpenOrCreate(name), PathOf(name));

    /// <summary>In a sticky directory, fs.protected_regular refuses O_CREAT for others' files, even to root.</summary>
    public SafeFileHandle OpenOrCreate(string name) =>
        Open(name, O_RDWR | O_NOFOLLOW)
        ?? (Errno == ENOENT ? Open(name, O_RDWR | O_NOFOLLOW | O_CREAT) : null)
        ?? throw Failure(PathOf(name));

    /// <summary>Never waits for a FIFO, and leaves the access time alone where this process may.</summary>
    /// <returns>Null if it fails.</returns>
    public SafeFileHandle? Open(string name, int flags)
    {
        flags |= O_CLOEXEC | O_NONBLOCK | O_NOCTTY;
        var descriptor = openat(_handle, Bytes(name), flags | O_NOATIME, OwnerOnlyFile);
        if (descriptor < 0 && Errno == EPERM)
            descriptor = openat(_handle, Bytes(name), flags, OwnerOnlyFile);
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>Makes a directory, a FIFO, a socket, a device or an empty file.</summary>
    public void Make(string name, FileFacts like)
    {
        var result = like.Kind == FileKind.Folder
            ? mkdirat(_handle, Bytes(name), OwnerOnlyFolder)
            : mknodat(_handle, Bytes(name), like.Mode, MakeDev(like.Device));
        Check(result, PathOf(name));
    }

    public void MakeLink(string name, string target) => Check(symlinkat(Bytes(target), _handle, Bytes(name)), PathOf(name));

    public void MakeHardLink(string name, OpenFolder folder, string present) =>
        Check(linkat(folder._handle, Bytes(present), _handle, Bytes(name), 0), PathOf(name));

    public void Move(string name, OpenFolder folder, string newName) =>
        Check(renameat(_handle, Bytes(name), folder._handle, Bytes(newName)), PathOf(name));

    /// <returns>Null if it is gone, or is no symlink.</returns>
    public string? TargetOf(string name)
    {
        Span<byte> target = stackalloc byte[4096];
        var length = (int)readlinkat(_handle, Bytes(name), target, target.Length);
        if (length >= 0)
            return Encoding.Latin1.GetString(target[..length]);
        return Errno is ENOENT or EINVAL ? null : throw Failure(PathOf(name));
    }

    /// <summary>Removes a file, or a directory with all that is in it. No symlink in it is followed.</summary>
    public void Remove(string name)
    {
        using var folder = Enter(name);
        folder?.Names().ForEach(folder.Remove);
        // A read-only file system refuses even what is not there.
        if (folder is not null || Look(name) is not null)
            Check(unlinkat(_handle, Bytes(name), folder is null ? 0 : AT_REMOVEDIR), PathOf(name));
    }

    public ExtendedAttributes Attributes(string name) => new(_procPrefix + name, PathOf(name));

    /// <summary>Gives a file the owner, attributes, permissions and date of another one. What is equal is not written.</summary>
    /// <param name="present">The file as it is, if that is known.</param>
    public void MakeLike(string name, FileFacts facts, IReadOnlyDictionary<string, byte[]> attributes, FileFacts? present = null)
    {
        var there = present ?? Look(name) ?? throw Failure(PathOf(name));
        // A new owner clears setuid bits and capabilities, and an ACL changes the permissions.
        var isChanged = (there.Owner, there.Group) != (facts.Owner, facts.Group);
        if (isChanged)
            Check(fchownat(_handle, Bytes(name), facts.Owner, facts.Group, AT_SYMLINK_NOFOLLOW), PathOf(name));
        isChanged |= Attributes(name).Replace(attributes);
        if (there.Kind != FileKind.Link && (isChanged || there.Permissions != facts.Permissions))
            SetPermissions(name, facts.Permissions);
        if (there.Modified != facts.Modified)
            SetDate(name, facts);
    }

    /// <summary>Gives a file the date of another one.</summary>
    public void SetDate(string name, FileFacts facts)
    {
        var (seconds, nanoseconds) = facts.ModifiedParts;
        Check(utimensat(_handle, Bytes(name), [seconds, nanoseconds, seconds, nanoseconds], AT_SYMLINK_NOFOLLOW), PathOf(name));
    }

    /// <summary>Brings all writes on its file system to the disk. The next write to a mapped page changes its file's times again.</summary>
    public void FlushFileSystem() => Check(syncfs(_handle), _prefix);

    public void Dispose() => _handle.Dispose();

    private static string ProcPath(SafeFileHandle handle) => $"/proc/self/fd/{handle.DangerousGetHandle()}";

    private void SetPermissions(string name, uint permissions)
    {
        using var file = Open(name, O_PATH | O_NOFOLLOW) ?? throw Failure(PathOf(name));
        Check(fchmodat(_handle, Bytes(ProcPath(file)), permissions, 0), PathOf(name));
    }
}
