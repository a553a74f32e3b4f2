using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Skep.Api.Hosting;

/// <summary>
/// A client's connection that a request may take over from the web server, to send and receive raw bytes. Kestrel's own upgrade does not work for Docker's streams: it
/// refuses requests with a body ("exec start"), allows no stream after a 200, and closes the connection when the client ends its input ("echo hi | docker run -i"). So
/// this class stands between the transport and the web server. After a takeover it hides the end of the connection from the web server.
/// </summary>
internal sealed class HijackableConnection : ConnectionContext, IHijackFeature
{
    private readonly ConnectionContext _inner;
    private readonly CancellationTokenSource _closed = new();
    private volatile bool _hijacked;

    private HijackableConnection(ConnectionContext inner)
    {
        _inner = inner;
        ConnectionClosed = _closed.Token;
        Transport = new Pipes(new Reader(this, inner.Transport.Input), inner.Transport.Output);
        inner.Features.Set<IHijackFeature>(this);
    }

    /// <summary>The connection middleware. It must come after TLS, so that a request takes over the decrypted bytes.</summary>
    public static ConnectionDelegate Middleware(ConnectionDelegate next) => async inner =>
    {
        var connection = new HijackableConnection(inner);
        using var registration = inner.ConnectionClosed.UnsafeRegister(static c => ((HijackableConnection)c!).OnClosed(), connection);
        await next(connection);
    };

    public IDuplexPipe Hijack()
    {
        _hijacked = true;
        return _inner.Transport;
    }

    public void Cut() => _inner.Abort(new ConnectionAbortedException("The stream was cut."));

    // The web server aborts the request after a takeover, but the connection must stay open to send its last bytes.
    public override void Abort(ConnectionAbortedException abortReason)
    {
        if (!_hijacked) _inner.Abort(abortReason);
    }

    private void OnClosed()
    {
        if (!_hijacked) _closed.Cancel();
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>The web server's view of the input. It ends with a takeover, so that the web server does not wait for another request.</summary>
    private sealed class Reader(HijackableConnection connection, PipeReader inner) : PipeReader
    {
        private static readonly ReadResult End = new(default, isCanceled: false, isCompleted: true);

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            connection._hijacked ? ValueTask.FromResult(End) : inner.ReadAsync(cancellationToken);

        public override bool TryRead(out ReadResult result)
        {
            if (!connection._hijacked) return inner.TryRead(out result);
            result = End;
            return true;
        }

        public override void AdvanceTo(SequencePosition consumed)
        {
            if (!connection._hijacked) inner.AdvanceTo(consumed);
        }

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            if (!connection._hijacked) inner.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead()
        {
            if (!connection._hijacked) inner.CancelPendingRead();
        }

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }

    public override string ConnectionId { get => _inner.ConnectionId; set => _inner.ConnectionId = value; }
    public override IFeatureCollection Features => _inner.Features;
    public override IDictionary<object, object?> Items { get => _inner.Items; set => _inner.Items = value; }
    public override IDuplexPipe Transport { get; set; }
    public override CancellationToken ConnectionClosed { get; set; }
    public override EndPoint? LocalEndPoint { get => _inner.LocalEndPoint; set => _inner.LocalEndPoint = value; }
    public override EndPoint? RemoteEndPoint { get => _inner.RemoteEndPoint; set => _inner.RemoteEndPoint = value; }
}

/// <summary>Lets a request take over its connection.</summary>
internal interface IHijackFeature
{
    /// <summary>
    /// Takes over the connection. The caller must have read the request's body, and must not have written any of the answer. It writes the head of the answer itself.
    /// When both directions have ended, it aborts the request, which closes the connection after all output was sent. If the input ends without an error, the client
    /// may still read.
    /// </summary>
    IDuplexPipe Hijack();

    /// <summary>Closes a hijacked connection at once. Output that was not sent yet is lost.</summary>
    void Cut();
}
