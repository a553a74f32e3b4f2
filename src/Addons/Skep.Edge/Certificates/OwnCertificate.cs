using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Routes;

namespace Skep.Edge.Certificates;

/// <summary>A certificate that somebody brings, in whatever order its files have it.</summary>
/// <param name="Pem">The certificate, those that it builds on in their order, and its key.</param>
public sealed record OwnCertificate(KeptCertificate About, string Pem)
{
    private const string NamesExtension = "2.5.29.17";

    /// <summary>The name of its issuer, if the files lack that certificate; otherwise null.</summary>
    public string? MissingIssuer { get; private init; }

    /// <param name="text">All that the files have, as PEM.</param>
    /// <exception cref="FormatException">Something is missing or does not fit. The message says what.</exception>
    public static OwnCertificate Read(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var all = new X509Certificate2Collection();
        try
        {
            all.ImportFromPem(text);
        }
        catch (CryptographicException e)
        {
            throw new FormatException($"a certificate in the file is damaged: {e.Message}");
        }
        if (all.Count == 0)
            throw new FormatException(
                "no certificate found: the file must contain -----BEGIN CERTIFICATE-----. To convert a .pfx or .p12 "
                + "file: openssl pkcs12 -in FILE -nodes -out certificate.pem");
        using var key = ReadKey(text);
        var own = all.FirstOrDefault(certificate => IsKeyOf(key, certificate)) ?? throw new FormatException(
            $"the private key does not match the certificate for {NamesOf(all[0])}");
        if (NamesOf(own) is not { Length: > 0 } names)
            throw new FormatException("the certificate has no subject alternative names, so browsers would reject it");
        if (own.NotAfter.ToUniversalTime() <= DateTime.UtcNow)
            throw new FormatException(string.Create(CultureInfo.InvariantCulture,
                $"the certificate for {names} expired on {own.NotAfter:yyyy-MM-dd}"));
        var missing = all.Any(other => other.Subject == own.Issuer) ? null : own.Issuer;
        var pem = new StringBuilder();
        for (var next = own; next is not null; next = IssuerOf(next, all))
        {
            pem.Append(next.ExportCertificatePem()).Append('\n');
            all.Remove(next);
        }
        pem.Append(key.ExportPkcs8PrivateKeyPem()).Append('\n');
        return new(new(names, own.NotBefore, own.NotAfter, KeptCertificate.Own), pem.ToString()) { MissingIssuer = missing };
    }

    /// <summary>The next certificate of the chain. The root is left out: whoever trusts it has it.</summary>
    private static X509Certificate2? IssuerOf(X509Certificate2 certificate, X509Certificate2Collection all) =>
        all.FirstOrDefault(other => other.Subject == certificate.Issuer && other.Subject != other.Issuer);

    private static string NamesOf(X509Certificate2 certificate) =>
        string.Join(' ', certificate.Extensions.Where(extension => extension.Oid?.Value == NamesExtension).SelectMany(extension => new X509SubjectAlternativeNameExtension(extension.RawData).EnumerateDnsNames()).Select(name => name.ToLowerInvariant()).Distinct());

    private static AsymmetricAlgorithm ReadKey(string text)
    {
        if (text.Contains("ENCRYPTED", StringComparison.Ordinal))
            throw new FormatException(
                "the private key is encrypted. Remove its password: openssl pkey -in KEY -out key.pem");
        if (!text.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            throw new FormatException("no private key found: the file must contain -----BEGIN PRIVATE KEY-----");
        foreach (var make in (Func<AsymmetricAlgorithm>[])[ECDsa.Create, RSA.Create])
        {
            var key = make();
            try
            {
                key.ImportFromPem(KeyPart(text));
                return key;
            }
            catch (Exception e) when (e is ArgumentException or CryptographicException)
            {
                key.Dispose(); // it may be of the other kind
            }
        }
        throw new FormatException("the private key is damaged, or of an unsupported type. Use RSA, P-256 or P-384");
    }

    /// <summary>Files with keys often have parameters of the curve in front.</summary>
    private static string KeyPart(string text)
    {
        for (var rest = text; PemEncoding.TryFind(rest, out var part); rest = rest[part.Location.End..])
        {
            if (rest[part.Label].EndsWith("PRIVATE KEY", StringComparison.Ordinal))
                return rest[part.Location];
        }
        return "";
    }

    private static bool IsKeyOf(AsymmetricAlgorithm key, X509Certificate2 certificate) => certificate.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.ExportSubjectPublicKeyInfo());
}
