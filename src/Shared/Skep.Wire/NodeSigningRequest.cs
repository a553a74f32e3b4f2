using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;

namespace Skep.Wire;

/// <summary>Makes the signing request for a member's certificate. It has only the key, because the managers decide on the identity.</summary>
public static class NodeSigningRequest
{
    /// <summary>Returns the request in PEM.</summary>
    public static ByteString Create(ECDsa key) =>
        ByteString.CopyFromUtf8(new CertificateRequest(new X500DistinguishedName(""), key, HashAlgorithmName.SHA256).CreateSigningRequestPem());
}
