namespace Skep.Cli;

/// <summary>The authorities that this machine trusts. Images of this program have none of their own.</summary>
internal static class TrustedAuthorities
{
    /// <returns>The file with their certificates; null if there is none.</returns>
    public static string? Find() => new[] { Environment.GetEnvironmentVariable("SSL_CERT_FILE"), "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem" }.FirstOrDefault(File.Exists);
}
