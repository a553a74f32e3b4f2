using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Skep.Rpc.Http2;
using Skep.Rpc.Server;
using Xunit;

namespace Skep.UnitTests.Rpc;

/// <summary>A server, and a caller that says to it whatever the test wants, frame by frame.</summary>
public abstract class RawCallerTest : IAsyncDisposable
{
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    protected static readonly byte[] Hello = [0, 0, 0, 0, 2, (byte)'h', (byte)'i'];

    private readonly RpcServer _server;
    private readonly List<TcpClient> _sockets = [];

    /// <param name="limits">Of the caller; null: a manager's.</param>
    /// <param name="authorize">Null: every call is allowed.</param>
    protected RawCallerTest(CallerLimits? limits = null, AuthorizeCall? authorize = null) => _server = Service.Start(Time, limits, authorize);

    private protected EchoService Service { get; } = new();

    private protected FakeTimeProvider Time { get; } = new();

    protected NetworkStream Stream { get; private set; } = null!;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _sockets.ForEach(socket => socket.Dispose());
        await _server.DisposeAsync();
    }

    protected async Task ConnectAsync()
    {
        var socket = new TcpClient();
        _sockets.Add(socket);
        await socket.ConnectAsync(_server.EndPoint);
        Stream = socket.GetStream();
    }

    /// <summary>A connection on which both sides have greeted.</summary>
    protected async Task OpenAsync()
    {
        await ConnectAsync();
        await Stream.WriteAsync((byte[])[.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Bytes(FrameType.Settings, 0, 0, [])]);
        var seen = new List<FrameType>();
        for (var i = 0; i < 3; i++)
            seen.Add((await NextAsync()).Frame.Type);
        Assert.Equal([FrameType.Settings, FrameType.WindowUpdate, FrameType.Settings], seen);
    }

    protected async Task<string> RefusalAsync()
    {
        while (true)
        {
            var (frame, payload) = await NextAsync();
            if (frame.Type == FrameType.Headers)
                return Encoding.ASCII.GetString(payload);
        }
    }

    protected async Task ClosedAsync()
    {
        var rest = new byte[1024];
        try
        {
            while (await Stream.ReadAsync(rest).AsTask().WaitAsync(Patience) > 0)
            {
                // What it had still to say.
            }
        }
        catch (IOException)
        {
            // Reset: closed too.
        }
    }

    private protected async Task<(Frame Frame, byte[] Payload)> NextAsync()
    {
        var header = new byte[Frame.HeaderBytes];
        await Stream.ReadExactlyAsync(header).AsTask().WaitAsync(Patience);
        var frame = Frame.Read(header);
        var payload = new byte[frame.Length];
        await Stream.ReadExactlyAsync(payload).AsTask().WaitAsync(Patience);
        return (frame, payload);
    }

    private protected static (FrameType Type, int Stream) Described((Frame Frame, byte[] Payload) next) => (next.Frame.Type, next.Frame.Stream);

    private protected ValueTask SendAsync(FrameType type, byte flags, int stream, byte[] payload) => Stream.WriteAsync(Bytes(type, flags, stream, payload));

    private protected static byte[] Bytes(FrameType type, byte flags, int stream, byte[] payload)
    {
        var bytes = new byte[Frame.HeaderBytes + payload.Length];
        new Frame(payload.Length, type, flags, stream).Write(bytes);
        payload.CopyTo(bytes, Frame.HeaderBytes);
        return bytes;
    }

    /// <summary>POST, http, the path and the content's type, none of which the peer is to keep.</summary>
    protected static byte[] Headers(string path, string contentType = "application/grpc") =>
        [0x83, 0x86, 0x04, (byte)path.Length, .. Encoding.ASCII.GetBytes(path), 0x0f, 0x10, (byte)contentType.Length, .. Encoding.ASCII.GetBytes(contentType)];
}
