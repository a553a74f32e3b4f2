using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Skep.EdgeParity.Lab;

/// <summary>What a task does instead of answering.</summary>
public enum Fault
{
    None,

    /// <summary>Reads the request and closes the connection.</summary>
    Close,

    /// <summary>Closes the connection after the request's headers, while its body is still being sent.</summary>
    CloseEarly,

    /// <summary>Resets the connection after the request's headers.</summary>
    Reset,

    /// <summary>Reads the request, and then stops listening and closes all its connections, as an exiting process does.</summary>
    Die,
}

/// <summary>The tasks of one service. They count the requests that reach them, and fail on demand.</summary>
/// <param name="scheme">http, https or h2c.</param>
public sealed class FailingTasks(string scheme) : IDisposable
{
    private const byte Http2Headers = 1;
    private const byte Http2Settings = 4;

    private static readonly Lazy<SslStreamCertificateContext> s_certificate = new(() =>
    {
        var pem = TestCertificate.Pem("task.test");
        return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem, pem), null, offline: true);
    });

    private readonly ConcurrentQueue<(IPAddress Task, Socket Socket)> _listeners = [];
    private readonly ConcurrentQueue<(IPAddress Task, Socket Socket)> _connections = [];

    public Fault Fault { get; set; }

    /// <summary>The task of each request whose headers have arrived.</summary>
    public ConcurrentQueue<IPAddress> Deliveries { get; } = [];

    /// <summary>The bodies of the HTTP/1 requests that were answered.</summary>
    public ConcurrentQueue<string> Bodies { get; } = [];

    /// <summary>All that were accepted, also the closed ones.</summary>
    public IReadOnlyList<Socket> Connections => [.. _connections.Select(connection => connection.Socket)];

    public void Listen(IEnumerable<IPAddress> tasks, int port)
    {
        foreach (var task in tasks)
        {
            var listener = new Socket(task.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            listener.Bind(new IPEndPoint(task, port));
            listener.Listen();
            _listeners.Enqueue((task, listener));
            _ = AcceptAsync(listener, task);
        }
    }

    public void Dispose() => Close(_ => true);

    /// <summary>Closing a socket that is being read would reset it.</summary>
    private static void CloseInOrder(Socket connection)
    {
        try
        {
            connection.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It is closed already.
        }
        connection.Dispose();
    }

    private void Close(Func<IPAddress, bool> includes)
    {
        foreach (var (_, listener) in _listeners.Where(listener => includes(listener.Task)))
            listener.Dispose();
        foreach (var (_, connection) in _connections.Where(connection => includes(connection.Task)))
            CloseInOrder(connection);
    }

    private async Task AcceptAsync(Socket listener, IPAddress task)
    {
        while (true)
        {
            var socket = await listener.AcceptAsync();
            socket.NoDelay = true;
            _connections.Enqueue((task, socket));
            _ = ServeAsync(socket, task);
        }
    }

    private async Task ServeAsync(Socket socket, IPAddress task)
    {
        await using var plain = new NetworkStream(socket);
        await using var tls = scheme == "https" ? new SslStream(plain) : null;
        if (tls is not null)
            await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = s_certificate.Value });
        await (scheme == "h2c" ? AnswerHttp2Async(plain, task) : AnswerHttp1Async(tls ?? (Stream)plain, task));

        if (Fault == Fault.Die)
            Close(task.Equals);
        if (Fault == Fault.Close && tls is not null)
            await tls.ShutdownAsync();
        if (Fault == Fault.Reset)
            socket.LingerState = new(true, 0);
        socket.Dispose();
    }

    /// <summary>Returns when it is time to fail.</summary>
    private async Task AnswerHttp1Async(Stream stream, IPAddress task)
    {
        var wire = new RawConnection(stream);
        while (true)
        {
            var head = await wire.ReadHeadAsync() ?? throw new EndOfStreamException();
            Deliveries.Enqueue(task);
            if (Fault is Fault.CloseEarly or Fault.Reset)
                return;
            if (head["Expect"] is not null)
                await wire.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n");
            var request = await wire.ReadBodyAsync(head, endsWithConnection: false);
            if (Fault != Fault.None)
                return;
            Bodies.Enqueue(request.Body);
            await wire.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        }
    }

    /// <summary>Returns when it is time to fail, which is after the headers for every fault.</summary>
    private async Task AnswerHttp2Async(Stream stream, IPAddress task)
    {
        await stream.ReadExactlyAsync(new byte["PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".Length]);
        await stream.WriteAsync((byte[])[0, 0, 0, Http2Settings, 0, 0, 0, 0, 0]);
        // A frame begins with its length, type, flags and stream.
        for (var frame = new byte[9]; ;)
        {
            await stream.ReadExactlyAsync(frame);
            await stream.ReadExactlyAsync(new byte[(frame[0] << 16) | (frame[1] << 8) | frame[2]]);
            if (frame[3] != Http2Headers)
                continue;
            Deliveries.Enqueue(task);
            if (Fault != Fault.None)
                return;
            const byte EndsStreamAndHeaders = 5, Status200 = 0x88;
            await stream.WriteAsync((byte[])[0, 0, 1, Http2Headers, EndsStreamAndHeaders, .. frame[5..], Status200]);
        }
    }
}
