using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Client;

/// <summary>The key for mutual TLS that a short-lived helper shares with those who use it. Networks of a cluster are open to whoever is on them.</summary>
public sealed class HelperKey : IDisposable
{
    /// <summary>Where containers find it.</summary>
    public const string Path = "/run/secrets/key";

    private const string Name = "skep-volumes";

    private readonly X509Certificate2 _certificate;

    private HelperKey(X509Certificate2 certificate) => _certificate = certificate;

    public static HelperKey Make()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        return new(new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddYears(1)));
    }

    public static HelperKey Read(string text) => new(X509Certificate2.CreateFromPem(text, text));

    /// <summary>For the secret of the two sides.</summary>
    public string Text => $"{_certificate.ExportCertificatePem()}\n{_certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}\n";

    /// <exception cref="System.Security.Authentication.AuthenticationException">The other side does not have the key.</exception>
    public async Task<SslStream> AcceptAsync(Stream connection, CancellationToken cancellation)
    {
        var secure = new SslStream(connection);
        await secure.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = _certificate, ClientCertificateRequired = true, RemoteCertificateValidationCallback = IsSame }, cancellation);
        return secure;
    }

    /// <exception cref="System.Security.Authentication.AuthenticationException">The other side does not have the key.</exception>
    public async Task<SslStream> ConnectAsync(Stream connection, CancellationToken cancellation)
    {
        var secure = new SslStream(connection);
        await secure.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = Name, ClientCertificates = [_certificate], RemoteCertificateValidationCallback = IsSame }, cancellation);
        return secure;
    }

    public void Dispose() => _certificate.Dispose();

    private bool IsSame(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) => certificate is not null && certificate.GetRawCertData().AsSpan().SequenceEqual(_certificate.RawData);
}
