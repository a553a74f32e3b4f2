using System.Security.Cryptography;
using Google.Protobuf;

namespace Skep.Leader.Certificates;

/// <summary>Values that are derived from the certificate of a cluster's root.</summary>
public static class ClusterRoot
{
    /// <summary>The hash that the state shows beside the certificate.</summary>
    public static string HashOf(ByteString certificatePem)
    {
        ArgumentNullException.ThrowIfNull(certificatePem);
        return "sha256:" + Convert.ToHexStringLower(SHA256.HashData(certificatePem.Span));
    }

    internal static string NewJoinToken(Turn turn, ByteString certificatePem) =>
        Wire.JoinToken.Create(certificatePem.Span, turn.Ids.NextBytes(Wire.JoinToken.SecretBytes));
}
