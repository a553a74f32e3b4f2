using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Skep.Client.Transport;

/// <summary>
/// TLS with the files of the docker command: ca.pem has the CA of the server's certificate, and cert.pem the certificate of the client. Without the first one, the CAs of this
/// machine count, and without the second the client has none.
/// </summary>
internal static class DockerTls
{
    /// <param name="folder">It has the files.</param>
    /// <param name="trustsAnybody">Whether any certificate of the server will do.</param>
    /// <exception cref="CommandException">A file has the wrong content.</exception>
    public static SocketsHttpHandler Handler(string folder, bool trustsAnybody = false)
    {
        var (ca, certificate, key) = (Path.Combine(folder, "ca.pem"), Path.Combine(folder, "cert.pem"), Path.Combine(folder, "key.pem"));
        var options = new SslClientAuthenticationOptions();
        try
        {
            if (trustsAnybody)
            {
#pragma warning disable CA5359 // The user asked for it, by DOCKER_TLS without DOCKER_TLS_VERIFY or by a context with SkipTLSVerify.
                options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
            }
            else if (File.Exists(ca))
            {
                var authorities = new X509Certificate2Collection();
                authorities.ImportFromPemFile(ca);
                options.CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
                options.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
            }
            if (File.Exists(certificate) && File.Exists(key))
                options.ClientCertificates = [X509Certificate2.CreateFromPemFile(certificate, key)];
            return new SocketsHttpHandler { SslOptions = options };
        }
        catch (Exception e) when (e is IOException or CryptographicException or UnauthorizedAccessException)
        {
            throw new CommandException($"cannot load the TLS files ca.pem, cert.pem and key.pem in {folder}: {e.Message}");
        }
    }
}
