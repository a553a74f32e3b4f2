using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Skep.Edge.Requests;

/// <summary>
/// Refuses the connections for which the process has no files or memory. Kestrel's own limit would not count
/// WebSockets.
/// </summary>
/// <param name="openFiles">The limit on the process's open files.</param>
internal sealed class ConnectionLimit(int openFiles, Action<string> log, TimeProvider time)
{
    /// <summary>The limit if there are enough files. The service's memory limit is chosen for it.</summary>
    public const int Ceiling = 16_000;

    /// <summary>For the runtime, DNS, the controller, probes and the health check.</summary>
    private const int ReservedFiles = 256;

    private static readonly TimeSpan s_logInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private int _open;
    private long _refused;
    private long? _loggedAt;

    /// <summary>Each client's connection takes one file, and its connection to a task another.</summary>
    public int Max { get; } = Math.Clamp((openFiles - ReservedFiles) / 2, 1, Ceiling);

    public ConnectionDelegate Enforce(ConnectionDelegate next) => async connection =>
    {
        try
        {
            if (Interlocked.Increment(ref _open) <= Max || IsHealthCheck(connection))
                await next(connection);
            else
                Refuse(connection, $"all {Max} connections are in use");
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    };

    /// <summary>Closes a connection, and logs the reason at most every few seconds.</summary>
    public void Refuse(ConnectionContext connection, string reason)
    {
        connection.Abort();
        long count;
        lock (_lock)
        {
            count = ++_refused;
            if (_loggedAt is { } last && time.GetElapsedTime(last) < s_logInterval)
                return;
            _loggedAt = time.GetTimestamp();
        }
        var advice = Max == Ceiling ? ""
            : $". The container may open {openFiles} files. For {Ceiling} connections, raise the hard limit of "
                + $"nofile to {(2 * Ceiling) + ReservedFiles} in default-ulimits of the node's daemon.json";
        log($"refused a connection: {reason} ({count} so far){advice}");
    }

    /// <summary>It comes from the container itself. Refusing it would restart the proxy and end all connections.</summary>
    private static bool IsHealthCheck(ConnectionContext connection) =>
        connection is { RemoteEndPoint: IPEndPoint remote, LocalEndPoint: IPEndPoint local }
            && remote.Address.Equals(local.Address);
}
