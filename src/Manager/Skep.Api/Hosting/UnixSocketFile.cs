using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Skep.Api.Hosting;

/// <summary>
/// The file of a listening unix socket. A process that can write to it has root's rights on the host. So its mode is set before anyone can connect: 0660 with group
/// "docker" if that group exists, else 0600.
/// </summary>
internal static partial class UnixSocketFile
{
    private const string Group = "docker";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnerAndGroup = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    /// <summary>
    /// Returns a socket that is bound to <paramref name="path"/>: systemd's, if it has opened one there, or else a new one, which does not listen yet. The file of a process
    /// that has died is replaced.
    /// </summary>
    /// <exception cref="ListenException">Another process listens on the socket, the file is not a socket, or the folder is not writable.</exception>
    /// <param name="group">Who may use it, if not the group "docker".</param>
    public static Socket Bind(string path, string? group = null)
    {
        if (group is not null && FindGroup(group) is null) throw new ListenException(
            $"cannot listen on unix://{path}: /etc/group has no group {group}. To create it: groupadd {group}");
        if (OperatingSystem.IsWindows()) throw new PlatformNotSupportedException();
        var socket = InheritedSockets.At(path) ?? new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            if (InheritedSockets.At(path) is null)
            {
                RemoveStale(path);
                socket.Bind(new UnixDomainSocketEndPoint(path));
            }
            // No process can connect before the socket listens, and systemd opens its sockets to root alone. So the first mode does no harm.
            File.SetUnixFileMode(path, OwnerOnly);
            if (FindGroup(group ?? Group) is { } gid && ChangeOwner(path, uint.MaxValue, gid) == 0) File.SetUnixFileMode(path, OwnerAndGroup);
            return socket;
        }
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException)
        {
            socket.Dispose();
            throw new ListenException($"cannot listen on unix://{path}: {e.Message}", e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Removes the file, if it still exists and is not systemd's.</summary>
    public static void Remove(string path)
    {
        if (InheritedSockets.At(path) is not null) return;
        try
        {
            File.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start replaces the file.
        }
    }

    private static void RemoveStale(string path)
    {
        if (!File.Exists(path)) return; // true for sockets too
        if (!IsSocket(path)) throw new ListenException(
            $"cannot listen on unix://{path}: the file exists and is not a socket. Remove it, or choose another path");
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            File.Delete(path);
            return;
        }
        throw new ListenException($"cannot listen on unix://{path}: another process serves this socket, stop it or choose another path with -H");
    }

    // .NET cannot ask for this file type, but opening a socket as a file fails with ENXIO.
    private static bool IsSocket(string path)
    {
        try
        {
            using var _ = File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private static uint? FindGroup(string name)
    {
        if (!File.Exists("/etc/group")) return null;
        foreach (var line in File.ReadLines("/etc/group"))
        {
            var fields = line.Split(':');
            if (fields.Length >= 3 && fields[0] == name && uint.TryParse(fields[2], out var gid)) return gid;
        }
        return null;
    }

    [LibraryImport("libc", EntryPoint = "lchown", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ChangeOwner(string path, uint owner, uint group);
}

/// <summary>An address cannot be served. The message is one line for the operator.</summary>
public sealed class ListenException : Exception
{
    public ListenException(string message, Exception? inner = null) : base(message, inner)
    {
    }
}
