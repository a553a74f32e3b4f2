using System.Runtime.Versioning;
using static Skep.Volumes.Files.Libc;

namespace Skep.Volumes.Files;

/// <summary>The extended attributes of one file, including its ACLs. A symlink is not followed.</summary>
/// <param name="shownPath">The path for messages.</param>
[SupportedOSPlatform("linux")]
internal sealed class ExtendedAttributes(string path, string shownPath)
{
    /// <summary>Linux allows no longer value, and no longer list of names.</summary>
    private const int MaxSize = 64 << 10;

    private readonly byte[] _path = Bytes(path);

    /// <summary>Those that belong to the data. Only a process with CAP_SYS_ADMIN sees trusted.*.</summary>
    public Dictionary<string, byte[]> ReadAll()
    {
        var found = new Dictionary<string, byte[]>();
        foreach (var name in Names().Where(IsCopied))
        {
            if (Read(name) is { } value)
                found[name] = value;
        }
        return found;
    }

    public bool Are(IReadOnlyDictionary<string, byte[]> wanted) => ReadAll() is var present && present.Count == wanted.Count
        && present.All(one => wanted.TryGetValue(one.Key, out var value) && value.AsSpan().SequenceEqual(one.Value));

    /// <returns>Null if the file does not have it.</returns>
    public byte[]? Read(string name) => Fetch(buffer => lgetxattr(_path, Bytes(name), buffer, buffer.Length));

    public void Set(string name, byte[] value)
    {
        if (lsetxattr(_path, Bytes(name), value, value.Length, 0) == 0)
            return;
        var feature = name.StartsWith("system.posix_acl_", StringComparison.Ordinal) ? "ACLs" : $"extended attributes ({name})";
        throw Errno == ENOTSUP ? Failure(shownPath, $"the file system does not support {feature}") : Failure($"{shownPath}: {name}");
    }

    public void Remove(string name) => Check(lremovexattr(_path, Bytes(name)), shownPath);

    /// <summary>Leaves the file with exactly these, so ACLs that it has inherited go.</summary>
    /// <returns>Whether anything was changed.</returns>
    public bool Replace(IReadOnlyDictionary<string, byte[]> wanted)
    {
        var present = ReadAll();
        var isChanged = false;
        foreach (var name in present.Keys.Where(name => !wanted.ContainsKey(name)))
        {
            Remove(name);
            isChanged = true;
        }
        foreach (var (name, value) in wanted)
        {
            if (present.TryGetValue(name, out var there) && there.AsSpan().SequenceEqual(value))
                continue;
            try
            {
                Set(name, value);
                isChanged = true;
            }
            catch (IOException e) when (e.HResult == EPERM && name.StartsWith("trusted.", StringComparison.Ordinal))
            {
                // Without CAP_SYS_ADMIN they are left out, on this side as on the other.
            }
        }
        return isChanged;
    }

    /// <summary>Labels of security modules belong to a host, the mark to one copy, and XFS shows its ACLs a second time.</summary>
    private static bool IsCopied(string name) => name is not (
        CopyMark.Attribute or "security.selinux" or "security.ima" or "security.evm"
        or "trusted.SGI_ACL_FILE" or "trusted.SGI_ACL_DEFAULT");

    private string[] Names() => Fetch(buffer => llistxattr(_path, buffer, buffer.Length)) is [_, ..] names
        ? Encoding.Latin1.GetString(names).Split('\0', StringSplitOptions.RemoveEmptyEntries)
        : [];

    /// <param name="call">Fills a buffer, or returns the size if the buffer is empty.</param>
    private byte[]? Fetch(Func<byte[], nint> call)
    {
        var size = call([]);
        if (size == 0)
            return [];
        var buffer = new byte[Math.Max(0, size)];
        // It may have grown meanwhile.
        if (size > 0 && (size = call(buffer)) < 0)
            size = call(buffer = new byte[MaxSize]);
        if (size >= 0)
            return buffer[..(int)size];
        return Errno is ENODATA or ENOENT or ENOTDIR or ENOTSUP ? null : throw Failure(shownPath);
    }
}
