using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Skep.Api.Hosting;

namespace Skep.Api.Access;

/// <summary>Names the credential of a request, so that the leader can later ask whether its user still has access.</summary>
/// <param name="tls">Null if this manager serves no TLS.</param>
public sealed class Credentials(ReplicatedUsers users, ServerTls? tls, TimeProvider time)
{
    /// <summary>A socket of a manager's host, or plain TCP. Skep cannot revoke either.</summary>
    public const string Host = "host";

    private const string User = "user:";
    private const string Issued = "ca:";

    /// <summary>A listed user's certificate may hold the hash of a token, so only its fingerprint is shown.</summary>
    public static string Of(X509Certificate2 certificate) => TlsUsers.IsPersonal(certificate)
        ? User + certificate.GetCertHashString(HashAlgorithmName.SHA256)
        : Issued + Convert.ToBase64String(certificate.RawData);

    public bool HasAccess(string credential)
    {
        if (credential.StartsWith(Issued, StringComparison.Ordinal))
        {
            using var certificate = X509CertificateLoader.LoadCertificate(Convert.FromBase64String(credential[Issued.Length..]));
            return tls?.Trusts(certificate) == true;
        }
        var listed = users.List is { } list ? new(list.Users.Select(user => user.Certificate), History.Standing.Confirmed) : tls?.FileUsers;
        return credential == Host || (listed is { Standing: History.Standing.Confirmed }
            && listed.Find(user => Of(user) == credential, time.GetUtcNow()) is not null);
    }
}
