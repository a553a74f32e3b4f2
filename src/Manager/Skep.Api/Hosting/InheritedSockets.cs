using System.Globalization;
using System.Net.Sockets;

namespace Skep.Api.Hosting;

/// <summary>
/// The listening unix sockets that systemd has opened for this process (sd_listen_fds(3)). They outlive it: while it restarts, clients wait, and containers that mount
/// the socket's file keep a socket that works.
/// </summary>
public static class InheritedSockets
{
    private const int FirstDescriptor = 3;

    private static readonly Lazy<IReadOnlyDictionary<string, Socket>> Sockets = new(() => Find(Environment.ProcessId, Environment.GetEnvironmentVariable));

    public static IEnumerable<Socket> All => Sockets.Value.Values;

    public static IEnumerable<string> Paths => Sockets.Value.Keys;

    /// <summary>The socket at a path; null if systemd has opened none there.</summary>
    internal static Socket? At(string path) => Sockets.Value.GetValueOrDefault(path);

    internal static IReadOnlyDictionary<string, Socket> Find(int process, Func<string, string?> variable)
    {
        Dictionary<string, Socket> found = [];
        // A child process may see the variables of its parent.
        if (variable("LISTEN_PID") != process.ToString(CultureInfo.InvariantCulture) || !int.TryParse(variable("LISTEN_FDS"), CultureInfo.InvariantCulture, out var count))
            return found;
        for (var descriptor = FirstDescriptor; descriptor < FirstDescriptor + count; descriptor++)
        {
            var socket = new Socket(new SafeSocketHandle(descriptor, ownsHandle: false));
            if (socket is { AddressFamily: AddressFamily.Unix, LocalEndPoint: UnixDomainSocketEndPoint address })
                found[address.ToString()] = socket;
        }
        return found;
    }
}
