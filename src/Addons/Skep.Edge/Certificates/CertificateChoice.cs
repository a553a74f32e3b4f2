using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>Chooses the certificate of a TLS handshake.</summary>
internal sealed class CertificateChoice(KnownRoutes known)
{
    private readonly Lazy<SslStreamCertificateContext> _selfSigned = new(CreateSelfSigned);

    public async ValueTask<SslServerAuthenticationOptions> ChooseAsync(TlsHandshakeCallbackContext connection)
    {
        // A key exchange can take 10 ms of CPU, and this thread serves the established connections too.
        await Task.Yield();
        // .NET has decoded an xn-- name.
        var name = Hostname.ToAscii(connection.ClientHelloInfo.ServerName).TrimEnd('.');
        if (ProofCertificate.IsAskedFor(connection.Connection))
        {
            return await known.ProofAsync(name, connection.CancellationToken) is { } proof
                ? ProofCertificate.Of(name, proof)
                : throw new AuthenticationException($"no certificate was requested for '{name}'");
        }
        FailedHandshakes.Begin(connection.Connection, name, known.IssuerOf(name));
        return new()
        {
            ServerCertificateContext = known.CertificateOf(name) ?? known.CertificateOf(known.Settings.DefaultCertificate ?? "") ?? _selfSigned.Value,
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        };
    }

    private static SslStreamCertificateContext CreateSelfSigned()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        var request = new CertificateRequest("CN=Skep default certificate", key, HashAlgorithmName.SHA256);
        return SslStreamCertificateContext.Create(request.CreateSelfSigned(now.AddDays(-1), now.AddYears(10)), null, offline: true);
    }
}
