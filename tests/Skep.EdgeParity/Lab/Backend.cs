using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Skep.EdgeParity.Lab;

/// <summary>The tasks of all services, on one port of several loopback addresses. Requests name their script in a header.</summary>
public sealed class Backend : IDisposable
{
    public const string IdHeader = "X-Case";

    /// <summary>Where the tasks act as an authentication service, which admits the cookie user=….</summary>
    public const string LoginPath = "/forward-auth";

    /// <summary>Where the tasks answer 413 and close, without reading the body.</summary>
    public const string RefusingPath = "/refuse";

    private readonly ConcurrentDictionary<string, Script> _scripts = new();
    private readonly ConcurrentBag<IDisposable> _open = [];

    public int Port { get; } = TestPort.Take();

    public void Listen(IPAddress address)
    {
        var listener = new TcpListener(address, Port);
        listener.Start();
        _open.Add(listener);
        _ = AcceptAsync(listener, address);
    }

    /// <param name="reply">Answers a request, and returns whether the connection stays open.</param>
    public Script Expect(Func<RawConnection, Message, Task<bool>> reply)
    {
        var script = new Script(Guid.NewGuid().ToString("N"), reply);
        return _scripts[script.Id] = script;
    }

    public void Dispose()
    {
        foreach (var open in _open)
            open.Dispose();
    }

    private static string Login(Message request) => request["Cookie"] is { } cookie && cookie.StartsWith("user=", StringComparison.Ordinal)
        ? $"HTTP/1.1 200 OK\r\nRemote-User: {cookie[5..]}\r\nRemote-Groups: a\r\nX-Auth-Mail: m\r\n"
            + "Set-Cookie: session=new\r\nSet-Cookie: other=new\r\nContent-Length: 0\r\n\r\n"
        : "HTTP/1.1 302 Found\r\nLocation: https://login.test/?to=x\r\nSet-Cookie: a=1\r\nContent-Length: 2\r\n\r\nno";

    private async Task AcceptAsync(TcpListener listener, IPAddress address)
    {
        while (true)
        {
            var socket = await listener.AcceptSocketAsync();
            socket.NoDelay = true;
            _open.Add(socket);
            _ = ServeAsync(new(new NetworkStream(socket, ownsSocket: true)), address);
        }
    }

    private async Task ServeAsync(RawConnection wire, IPAddress address)
    {
        using var owned = wire;
        while (await wire.ReadHeadAsync() is { } head)
        {
            if (head.Target == RefusingPath)
            {
                await wire.WriteAsync("HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
                return;
            }
            if (head["Expect"] is not null)
                await wire.WriteAsync("HTTP/1.1 100 Continue\r\n\r\n");
            var request = await wire.ReadBodyAsync(head, endsWithConnection: false);
            var script = _scripts.GetValueOrDefault(request[IdHeader] ?? "");
            script?.Seen.Enqueue((address, request));
            if (request.Target == LoginPath)
                await wire.WriteAsync(Login(request));
            else if (script is null)
                await wire.WriteAsync("HTTP/1.1 204 No Content\r\n\r\n");
            else if (!await script.Reply(wire, request))
                return;
        }
    }

    public sealed record Script(string Id, Func<RawConnection, Message, Task<bool>> Reply)
    {
        public ConcurrentQueue<(IPAddress Task, Message Request)> Seen { get; } = [];
    }
}
