using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Edge.Certificates;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class OwnCertificateTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;

    [Fact]
    public void The_chain_is_brought_into_order_and_the_root_left_out()
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = Request("root", rootKey, isAuthority: true).CreateSelfSigned(Now.AddDays(-1), Now.AddDays(90));
        using var middleKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var middle = Request("middle", middleKey, isAuthority: true).Create(root, Now.AddDays(-1), Now.AddDays(80), [1]);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var middleWithKey = middle.CopyWithPrivateKey(middleKey);
        using var own = Request("own", key, isAuthority: false, "*.example.com", "example.com").Create(middleWithKey, Now.AddDays(-1), Now.AddDays(70), [2]);

        var read = OwnCertificate.Read(string.Join('\n', root.ExportCertificatePem(), middle.ExportCertificatePem(), key.ExportECPrivateKeyPem(), own.ExportCertificatePem()).ReplaceLineEndings("\r\n"));

        Assert.Equal(["*.example.com", "example.com"], read.About.Names);
        Assert.Equal(own.NotAfter.ToUniversalTime(), read.About.Until.UtcDateTime);
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(read.Pem);
        Assert.Equal(["CN=own", "CN=middle"], chain.Select(certificate => certificate.Subject));
        using var withKey = X509Certificate2.CreateFromPem(read.Pem, read.Pem);
        Assert.True(withKey.HasPrivateKey);
        Assert.Null(read.MissingIssuer);
        Assert.Equal("CN=middle", OwnCertificate.Read($"{own.ExportCertificatePem()}\n{key.ExportECPrivateKeyPem()}").MissingIssuer);
    }

    [Theory]
    [InlineData("guestbook.test", false)]
    [InlineData("guestbook.test shop.example.com", true)]
    public void Only_public_names_need_the_terms_of_a_CA_and_a_DNS_record(string hosts, bool isPublic)
    {
        Assert.Equal(isPublic, new Authority(Authority.LetsEncrypt).Describe(hosts.Split(' ')).Contains("terms", StringComparison.Ordinal));
        Assert.Equal(isPublic, Skep.Edge.RouteReadiness.PublicNames(hosts.Split(' ')).Any());
    }

    [Fact]
    public void What_does_not_fit_is_refused_with_its_reason()
    {
        using var key = RSA.Create(2048);
        using var other = RSA.Create(2048);
        var request = new CertificateRequest("CN=x", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("app.example.com");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(Now.AddDays(-9), Now.AddDays(9));
        using var ended = request.CreateSelfSigned(Now.AddDays(-9), Now.AddDays(-2));
        var pem = certificate.ExportCertificatePem() + "\n";

        Assert.Equal("app.example.com", OwnCertificate.Read(pem + key.ExportRSAPrivateKeyPem()).About.Host);
        Assert.Equal("the private key does not match the certificate for app.example.com", Refusal(pem + other.ExportPkcs8PrivateKeyPem()));
        Assert.StartsWith("no private key found", Refusal(pem), StringComparison.Ordinal);
        Assert.StartsWith("no certificate found", Refusal(key.ExportPkcs8PrivateKeyPem()), StringComparison.Ordinal);
        Assert.StartsWith("the private key is encrypted", Refusal(pem + key.ExportEncryptedPkcs8PrivateKeyPem("secret", new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000))), StringComparison.Ordinal);
        Assert.StartsWith("the certificate for app.example.com expired on", Refusal(ended.ExportCertificatePem() + "\n" + key.ExportPkcs8PrivateKeyPem()), StringComparison.Ordinal);
    }

    [Fact]
    public void What_is_posted_only_the_control_can_open()
    {
        var (open, secret) = Letterbox.Make();
        var letter = Letterbox.Seal(open, "certificate and key");
        Assert.Equal("certificate and key", Letterbox.Open(secret, letter));
        Assert.ThrowsAny<CryptographicException>(() => Letterbox.Open(Letterbox.Make().Private, letter));
    }

    [Fact]
    public void The_authority_inside_gives_certificates_that_its_root_vouches_for()
    {
        var (root, key) = InternalAuthority.Make(Now);
        using var authority = X509Certificate2.CreateFromPem(root);
        using var certificate = X509Certificate2.CreateFromPem(new InternalAuthority(root, key).Give("app.internal", Now));
        using var chain = new X509Chain { ChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { authority }, RevocationMode = X509RevocationMode.NoCheck } };
        Assert.True(chain.Build(certificate));
        Assert.True(certificate.MatchesHostname("app.internal"));
        Assert.Equal([true, true, true, false, false], new[] { "wiki", "app.internal", "nas.LAN", "app.example.com", "internal.net" }.Select(InternalAuthority.IsInner));
    }

    private static string Refusal(string text) => Assert.Throws<FormatException>(() => OwnCertificate.Read(text)).Message;

    private static CertificateRequest Request(string name, ECDsa key, bool isAuthority, params string[] names)
    {
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, hasPathLengthConstraint: false, pathLengthConstraint: 0, critical: true));
        var alternatives = new SubjectAlternativeNameBuilder();
        foreach (var alternative in names)
            alternatives.AddDnsName(alternative);
        if (names.Length > 0)
            request.CertificateExtensions.Add(alternatives.Build());
        return request;
    }
}
