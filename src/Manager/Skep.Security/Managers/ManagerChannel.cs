using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Grpc.Net.Client;
using Skep.Wire;

namespace Skep.Security.Managers;

/// <summary>
/// Opens gRPC channels to other managers' cluster ports. Both sides check the other's certificate. Each new connection uses the present certificate and roots, so a
/// channel stays usable after a renewal.
/// </summary>
public static class ManagerChannel
{
    /// <summary>Log entries have at most 16 MB, and snapshots are sent in parts. Answers to reads may be longer.</summary>
    private const int MaxMessageBytes = 64 << 20;

    // TCP_USER_TIMEOUT of tcp(7).
    private const int TcpLevel = 6;
    private const int UserTimeoutOption = 18;

    /// <summary>For the other host's kernel to acknowledge data, which it does however busy its manager is.</summary>
    private const int AcknowledgeMilliseconds = 5_000;

    /// <summary>For the other host's kernel to accept the connection.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>For the other manager to answer a handshake or a ping. A new connection would only add to its load.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(3);

    /// <param name="address">host:port.</param>
    public static GrpcChannel Open(string address, ManagerCertificate certificate, ClusterTrust trust)
    {
        return GrpcChannel.ForAddress($"http://{address}", new GrpcChannelOptions
        {
            HttpHandler = new TodaysConnections(certificate, () => NewConnections(certificate, trust)),
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxMessageBytes,
            MaxSendMessageSize = MaxMessageBytes,
        });
    }

    private static SocketsHttpHandler NewConnections(ManagerCertificate certificate, ClusterTrust trust) => new()
    {
        ConnectTimeout = AnswerTimeout,
        KeepAlivePingDelay = PingInterval,
        KeepAlivePingTimeout = AnswerTimeout,
        KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        EnableMultipleHttp2Connections = true,
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(10),
        // Managers connect to each other directly.
        UseProxy = false,
        // The callback does the TLS handshake, because the certificate check has its own rules.
        ConnectCallback = (context, cancellation) => ConnectAsync(context.DnsEndPoint, certificate, trust, cancellation),
    };

    private static async ValueTask<Stream> ConnectAsync(System.Net.DnsEndPoint address, ManagerCertificate certificate, ClusterTrust trust, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await ConnectInTimeAsync(socket, address, cancellation).ConfigureAwait(false);
            socket.SetRawSocketOption(TcpLevel, UserTimeoutOption, BitConverter.GetBytes(AcknowledgeMilliseconds));
            var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = NodeIdentity.ManagerUnit,
                EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
                ApplicationProtocols = [SslApplicationProtocol.Http2],
                ClientCertificateContext = certificate.Context,
                RemoteCertificateValidationCallback = (_, presented, chain, _) =>
                    presented is X509Certificate2 other && IsManager(trust.Verify(other, chain?.ChainPolicy.ExtraStore), certificate),
            }, cancellation).ConfigureAwait(false);
            return tls;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async System.Threading.Tasks.Task ConnectInTimeAsync(Socket socket, System.Net.DnsEndPoint address, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ConnectTimeout);
        try
        {
            await socket.ConnectAsync(address, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
    }

    private static bool IsManager(VerifiedPeer peer, ManagerCertificate own) =>
        peer.Flaw is null && peer.Identity is { Role: NodeRole.Manager } identity && identity.ClusterId == own.Identity.ClusterId;
}
