using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;

namespace Skep.Edge.Certificates;

/// <summary>The certificate by which an authority sees at port 443 that a name leads here (RFC 8737).</summary>
internal static class ProofCertificate
{
    public static readonly SslApplicationProtocol Protocol = new("acme-tls/1");

    private const string Extension = "1.3.6.1.5.5.7.1.31";
    private const byte OctetString = 4;
    private const byte HashBytes = 32;

    /// <summary>Whoever says nothing for so long is no authority.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Marks the connections of authorities: only their first message has the protocol's name, before anything is encrypted.</summary>
    public static ConnectionDelegate Notice(ConnectionDelegate next) => async connection =>
    {
        using (var limit = new CancellationTokenSource(Patience))
        {
            try
            {
                var first = await connection.Transport.Input.ReadAsync(limit.Token);
                if (first.Buffer.FirstSpan.IndexOf(Protocol.Protocol.Span) >= 0)
                    connection.Items[Protocol] = true;
                connection.Transport.Input.AdvanceTo(first.Buffer.Start);
            }
            catch (Exception e) when (e is OperationCanceledException or ConnectionResetException or ConnectionAbortedException)
            {
                return;
            }
        }
        await next(connection);
    };

    public static bool IsAskedFor(ConnectionContext connection) => connection.Items.ContainsKey(Protocol);

    /// <param name="proof">What the authority looks for.</param>
    public static SslServerAuthenticationOptions Of(string host, string proof)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=ACME", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509Extension(Extension, [OctetString, HashBytes, .. SHA256.HashData(Encoding.ASCII.GetBytes(proof))], critical: true));
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return new() { ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true), ApplicationProtocols = [Protocol] };
    }
}
