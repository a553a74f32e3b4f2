using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Security.Authentication;
using Skep.Rpc.Polling;
using Skep.Rpc.Server;
using Skep.Wire;
using Task = System.Threading.Tasks.Task;

namespace Skep.Security;

/// <summary>
/// The TLS side of the cluster port (2377): TLS 1.2 or newer, and HTTP/2 even when the client does not negotiate it. A client certificate is optional, because a new
/// node has none yet. If the client presents one, it must be of this cluster, or the handshake fails, as with stock managers.
/// </summary>
/// <param name="isLockedOut">Whether a node was removed. Its connections get the limits of a stranger.</param>
[SupportedOSPlatform("linux")]
public sealed class ClusterPort(ManagerCertificate certificate, ClusterTrust trust, Func<NodeIdentity, bool> isLockedOut, RefusalLog refusals, ILogger<ClusterPort> logger)
{
    /// <summary>Two for each thread of <see cref="Pollers.Door"/>: the one that it works on, and the next.</summary>
    private static readonly int HandshakesAtATime = 2 * Environment.ProcessorCount;

    /// <summary>The most connections whose handshake has not begun. Each costs a socket and little else.</summary>
    private const int MostWaiting = 4_096;

    /// <summary>The most handshakes that have begun. Each takes about 80 KB. When many engines come back at once, they may answer slowly.</summary>
    private const int MostHandshakes = 512;

    /// <summary>How long a connection may take to begin its handshake. Engines give up after the same time.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a connection waits in the queue. After that, a busy manager could not open its session before the engine
    /// gives up. So it waits as long again behind all others, and is then closed, which costs nothing.
    /// </summary>
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LeaderPoll = TimeSpan.FromMilliseconds(20);

    /// <summary>How long a handshake may take once it has begun.</summary>
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    private readonly Crowd _waiting = new(MostWaiting);
    private readonly Crowd _shaking = new(MostHandshakes);
    private readonly HandshakeQueue _handshakes = new(HandshakesAtATime);
    private readonly HandshakeQueue _handshakesOfManagers = new(HandshakesAtATime);
    private readonly LateHandshakes _late = new(TimeProvider.System);

    // A TLS record (RFC 8446, section 5.1): its type, a version, and the length of what follows.
    private const byte TlsHandshakeRecord = 0x16;
    private const int TlsHeaderBytes = 5;
    private const int TlsLengthAt = 3;
    private const int MaxTlsRecord = 16 * 1024;

    /// <summary>Connections from these addresses have a queue of their own, so that Raft does not wait for engines.</summary>
    public Func<IPAddress, bool> IsManagerAddress { get; init; } = _ => false;

    /// <summary>While this is true, only handshakes of managers begin. An engine would get no session, and would need another one.</summary>
    public Func<bool> IsLeaderBehind { get; init; } = () => false;

    /// <inheritdoc cref="LateHandshakes.AreRecent"/>
    public bool IsBehind => _late.AreRecent;

    /// <summary>Does the TLS handshake with a caller. Returns null when the caller is refused, and logs the reason.</summary>
    public async Task<RpcPeer?> AdmitAsync(PolledStream bytes, CancellationToken stopping)
    {
        ArgumentNullException.ThrowIfNull(bytes);
        var address = (IPEndPoint)bytes.Socket.RemoteEndPoint!;
        address = new IPEndPoint(RpcPeer.Plain(address.Address), address.Port);
        var origin = Crowd.OriginOf(address.Address);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(WaitTimeout);
        using var waiting = _waiting.Enter(origin, () => Cancel(limit));
        using var place = await EnterAsync(bytes, address, origin, limit.Token).ConfigureAwait(false);
        if (place is null)
        {
            // This is not worth a warning, because the health checks of load balancers open and close connections all day.
            logger.EndedBeforeHandshake(address);
            return null;
        }
        waiting.Dispose();
        limit.CancelAfter(HandshakeTimeout);
        using var shaking = _shaking.Enter(origin, () => Cancel(limit));
        var peer = await HandshakeAsync(bytes, address, place, limit.Token).ConfigureAwait(false);
        if (peer is ClusterPeer { IsStranger: false })
            _late.NoteAuthenticated(origin);
        return peer;
    }

    /// <summary>Waits until the handshake may begin. A connection joins the queue only when its first TLS record has arrived in full.</summary>
    /// <returns>Null when the caller has closed the connection or takes too long.</returns>
    private async Task<IDisposable?> EnterAsync(PolledStream bytes, IPEndPoint address, object origin, CancellationToken cancellation)
    {
        try
        {
            if (!await HasSaidHelloAsync(bytes, address, cancellation).ConfigureAwait(false))
                return null;
            var place = await QueueAsync(address.Address, origin, cancellation).ConfigureAwait(false);
            // The queue continues on the thread that freed the place. This moves on to the connection's own thread.
            await bytes.TurnAsync();
            // A handshake with a client that has given up would be wasted.
            if (!TcpInfo.IsClosed(bytes.Socket))
                return place;
            place.Dispose();
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException or ObjectDisposedException)
        {
            // This counts like a closed connection.
        }
        return null;
    }

    private async Task<IDisposable> QueueAsync(IPAddress address, object origin, CancellationToken cancellation)
    {
        var isManager = IsManagerAddress(address);
        var queue = isManager ? _handshakesOfManagers : _handshakes;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var inTime = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(2 * QueueTimeout);
        inTime.CancelAfter(QueueTimeout);
        try
        {
            var place = await queue.EnterAsync(origin, inTime.Token).ConfigureAwait(false);
            return isManager ? place : await AwaitLeaderAsync(place, inTime.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _late.NoteLate(origin);
        }
        var last = await queue.EnterLastAsync(limit.Token).ConfigureAwait(false);
        return isManager ? last : await AwaitLeaderAsync(last, limit.Token).ConfigureAwait(false);
    }

    /// <summary>Keeps the place meanwhile, so that the other connections stay in the queue.</summary>
    private async Task<IDisposable> AwaitLeaderAsync(IDisposable place, CancellationToken cancellation)
    {
        try
        {
            while (IsLeaderBehind())
                await Task.Delay(LeaderPoll, cancellation).ConfigureAwait(false);
            return place;
        }
        catch
        {
            place.Dispose();
            throw;
        }
    }

    private async Task<bool> HasSaidHelloAsync(PolledStream bytes, IPEndPoint address, CancellationToken cancellation)
    {
        if (await bytes.PeekAsync(1, cancellation).ConfigureAwait(false) is [not TlsHandshakeRecord and var other])
        {
            refusals.Connection(address, $"it does not speak TLS (it begins with byte 0x{other:x2})");
            return false;
        }
        if (await bytes.PeekAsync(TlsHeaderBytes, cancellation).ConfigureAwait(false) is not { } header)
            return false;
        var length = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(TlsLengthAt));
        return length <= MaxTlsRecord && await bytes.PeekAsync(TlsHeaderBytes + length, cancellation).ConfigureAwait(false) is not null;
    }

    private async Task<RpcPeer?> HandshakeAsync(PolledStream bytes, IPEndPoint address, IDisposable place, CancellationToken cancellation)
    {
        VerifiedPeer? verdict = null;
        // The chain is disposed after the handshake, so the certificate is judged in the callback.
        var options = Options((presented, chain, errors) => (verdict = Judge(presented, chain, errors)).Flaw is null);
        var tls = new SslStream(bytes, leaveInnerStreamOpen: false);
        try
        {
            var handshake = tls.AuthenticateAsServerAsync(options, cancellation);
            // The handshake has used the CPU for its first part and now waits for the network, so the next one may begin.
            place.Dispose();
            await handshake.ConfigureAwait(false);
            var limits = LimitsOf(verdict);
            var peer = new ClusterPeer(address, bytes, tls, tls.RemoteCertificate as X509Certificate2, verdict, limits);
            if (!peer.IsStranger)
            {
                bytes.MoveTo(limits == CallerLimits.Manager ? Pollers.Managers : Pollers.Common);
                await bytes.TurnAsync();
            }
            return peer;
        }
        catch (Exception e)
        {
            // All exceptions are caught, because the TLS library throws many kinds of them for malformed input.
            logger.HandshakeFailed(e, address, e.Message);
            refusals.Connection(address, verdict?.Flaw is { } flaw
                ? $"its certificate ({verdict.Subject}) is not trusted: {flaw}"
                : $"the TLS handshake failed ({CauseOf(e)})");
            await tls.DisposeAsync().ConfigureAwait(false);
            return null;
        }
    }

    private static string CauseOf(Exception failure) => failure switch
    {
        OperationCanceledException => "it timed out",
        IOException => "the client closed the connection",
        _ => "TLS 1.2 or newer and HTTP/2 are needed",
    };

    private CallerLimits LimitsOf(VerifiedPeer? peer) =>
        peer is not { Flaw: null, Identity: { } node } || isLockedOut(node) ? CallerLimits.Stranger
        : node.Role == NodeRole.Manager ? CallerLimits.Manager
        : CallerLimits.Worker;

    private SslServerAuthenticationOptions Options(Func<X509Certificate2, X509Chain?, SslPolicyErrors, bool> accept) => new()
    {
        ServerCertificateContext = certificate.Context,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        // Engines negotiate HTTP/2 only until they renew their certificate: their renewed TLS settings lack it. Then they speak HTTP/2 without negotiation, which
        // Go's servers allow.
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        // This makes the server ask for a certificate. The callback accepts clients that have none.
        ClientCertificateRequired = true,
        CertificateChainPolicy = trust.Roots.Policy(trust.Now),
        RemoteCertificateValidationCallback = (_, presented, chain, errors) => presented is null || accept((X509Certificate2)presented, chain, errors),
        // Connections live for weeks, so resuming sessions saves nothing. Without it, every certificate is checked against the present roots.
        AllowTlsResume = false,
    };

    private VerifiedPeer Judge(X509Certificate2 presented, X509Chain? chain, SslPolicyErrors errors)
    {
        string? flaw = null;
        if (errors != SslPolicyErrors.None)
            flaw = chain is null ? errors.ToString() : ClusterRoots.Flaw(chain);
        return trust.Accept(presented, IntermediatesOf(chain), flaw);
    }

    /// <summary>Copies the intermediates, because the originals are disposed after the handshake.</summary>
    private static X509Certificate2Collection? IntermediatesOf(X509Chain? chain)
    {
        if (chain is null || chain.ChainPolicy.ExtraStore.Count == 0)
            return null;
        return [.. chain.ChainPolicy.ExtraStore.Select(certificate => X509CertificateLoader.LoadCertificate(certificate.RawData))];
    }

    private static void Cancel(CancellationTokenSource limit)
    {
        try
        {
            limit.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The connection was accepted meanwhile, or it is closed.
        }
    }
}
