using System.Text;
using System.Text.Json.Serialization;
using Skep.Security;

namespace Skep.Storage;

/// <summary>
/// A manager's certificate and private key, which are secret. They are needed only to restore a cluster whose root's key is with an external CA, because then the state
/// cannot sign a new manager's certificate.
/// </summary>
/// <param name="CertificatePem">The certificate, followed by its intermediates.</param>
public sealed record ManagerCredentials(string CertificatePem, string KeyPem)
{
    /// <summary>Returns null when they are not needed to restore this cluster.</summary>
    public static ManagerCredentials? Of(Wire.Cluster cluster, Func<ManagerCertificate> certificate)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentNullException.ThrowIfNull(certificate);
        if (!cluster.RootCa.CaKey.IsEmpty)
            return null;
        var (certificatePem, keyPem) = certificate().Export();
        return new ManagerCredentials(certificatePem, keyPem);
    }

    internal ManagerCertificate Install(string directory, Security.Keys.ManagerKeys keys, ReadOnlySpan<byte> rootPem)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(KeyPem);
        return ManagerCertificate.Install(directory, keys, rootPem, Encoding.ASCII.GetBytes(CertificatePem), key);
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ManagerCredentials))]
internal sealed partial class ManagerCredentialsJson : JsonSerializerContext;
