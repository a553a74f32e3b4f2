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

    /// <summary>This is short, because managers are near each other, and a host that is down must not delay an election.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A connection whose other side hangs is closed after two intervals.</summary>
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
        ConnectTimeout = ConnectTimeout,
        KeepAlivePingDelay = PingInterval,
        KeepAlivePingTimeout = PingInterval,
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
            await socket.ConnectAsync(address, cancellation).ConfigureAwait(false);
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

    private static bool IsManager(VerifiedPeer peer, ManagerCertificate own) =>
        peer.Flaw is null && peer.Identity is { Role: NodeRole.Manager } identity && identity.ClusterId == own.Identity.ClusterId;
}
