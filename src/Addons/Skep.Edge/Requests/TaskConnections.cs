using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Skep.Edge.Requests;

/// <summary>Opens connections to tasks, and sees that those to a lost node end.</summary>
internal sealed class TaskConnections(TimeProvider time)
{
    /// <summary>The timeout also ends a connection whose application reads nothing, so it is long.</summary>
    private static readonly Timeouts s_listed = new(ProbeSeconds: 15, TimeSpan.FromMinutes(2));

    private static readonly Timeouts s_gone = new(ProbeSeconds: 1, TimeSpan.FromSeconds(3));

    /// <summary>A task that has just gone does not even refuse.</summary>
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>How long other tasks are tried first after one did not answer at all.</summary>
    private static readonly TimeSpan s_avoidance = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<TaskStream, IPAddress> _open = new();
    private readonly ConcurrentDictionary<IPAddress, long> _silentSince = new();

    /// <param name="opened">Gets the socket of each new connection.</param>
    public SocketsHttpHandler NewHandler(Action<Socket>? opened = null) => new()
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
#pragma warning disable CA2262 // 10 MiB is meant, as in Traefik.
        MaxResponseHeadersLength = 10 * 1024,
#pragma warning restore CA2262
        RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        SslOptions = TaskRequests.AnyCertificate,
        ConnectCallback = async (context, cancellation) =>
        {
            var stream = await OpenAsync(new(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port), cancellation);
            opened?.Invoke(stream.Socket);
            return stream;
        },
        // With HTTP/2, .NET repeats only a request that the task has declared unprocessed.
        PlaintextStreamFilter = (context, _) => ValueTask.FromResult(
            context.NegotiatedHttpVersion.Major == 1 ? new SendOnceStream(context.PlaintextStream) : context.PlaintextStream),
    };

    /// <exception cref="SocketException">The task does not accept the connection.</exception>
    public async ValueTask<NetworkStream> OpenAsync(IPEndPoint task, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_connectTimeout);
        var socket = new Socket(task.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(task, limit.Token);
            s_listed.Apply(socket);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            if (cancellation.IsCancellationRequested || e is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
                throw;
            _silentSince[task.Address] = time.GetTimestamp();
            throw e as SocketException ?? new SocketException((int)SocketError.TimedOut);
        }
        var stream = new TaskStream(socket, closed => _open.TryRemove(closed, out _));
        _open[stream] = task.Address;
        return stream;
    }

    public IEnumerable<IPAddress> SilentLast(IEnumerable<IPAddress> tasks)
    {
        if (_silentSince.IsEmpty)
            return tasks;
        foreach (var silent in _silentSince.Where(silent => time.GetElapsedTime(silent.Value) > s_avoidance))
            _silentSince.TryRemove(silent);
        return tasks.OrderBy(_silentSince.ContainsKey);
    }

    public HashSet<IPAddress> Connected() => [.. _open.Select(open => open.Value)];

    /// <summary>These tasks have left DNS. One that is shutting down may finish its requests, as long as its node answers.</summary>
    public void NoteGone(IReadOnlySet<IPAddress> tasks) => SetTimeouts(tasks, s_gone);

    public void NoteBack(IReadOnlySet<IPAddress> tasks) => SetTimeouts(tasks, s_listed);

    private void SetTimeouts(IReadOnlySet<IPAddress> tasks, Timeouts timeouts)
    {
        foreach (var (stream, _) in _open.Where(open => tasks.Contains(open.Value)))
        {
            try
            {
                timeouts.Apply(stream.Socket);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // It is closed already.
            }
        }
    }

    private sealed record Timeouts(int ProbeSeconds, TimeSpan Unacknowledged)
    {
        public void Apply(Socket socket)
        {
            socket.SetUserTimeout(Unacknowledged);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, ProbeSeconds);
        }
    }
}
