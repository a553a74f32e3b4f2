using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Lab.Experiments;

/// <summary>
/// Measures a TLS handshake under this host's crypto policy. Joins and reconnects consist of little else, and the policy
/// changes their cost several times over.
/// </summary>
internal static class HandshakeCost
{
    private const int Warmup = 3;
    private const int Measured = 20;

    /// <returns>The CPU time of both ends, in milliseconds.</returns>
    public static async Task<double> MeasureAsync(CancellationToken cancellation)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        using var certificate = new CertificateRequest("CN=lab", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddHours(-1), now.AddHours(1));
        var context = SslStreamCertificateContext.Create(certificate, null, offline: true);
        X509ChainPolicy Trust() => new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { certificate },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var began = TimeSpan.Zero;
        for (var round = -Warmup; round < Measured; round++)
        {
            if (round == 0)
                began = Environment.CpuUsage.TotalTime;
            using var connecting = new TcpClient { NoDelay = true };
            await connecting.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancellation);
            using var accepted = await listener.AcceptTcpClientAsync(cancellation);
            await using var client = new SslStream(connecting.GetStream());
            await using var server = new SslStream(accepted.GetStream());
            await Task.WhenAll(
                client.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
                {
                    TargetHost = "lab",
                    ClientCertificateContext = context,
                    CertificateChainPolicy = Trust(),
                    AllowTlsResume = false,
                }, cancellation),
                server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
                {
                    ServerCertificateContext = context,
                    ClientCertificateRequired = true,
                    CertificateChainPolicy = Trust(),
                    AllowTlsResume = false,
                }, cancellation));
        }
        return (Environment.CpuUsage.TotalTime - began).TotalMilliseconds / Measured;
    }
}
