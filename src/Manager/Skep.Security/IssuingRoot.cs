using Skep.Wire;

namespace Skep.Security;

/// <summary>The root that signs the members' certificates at present: the cluster's root, or the next one while the root rotates.</summary>
/// <param name="KeyPem">The root's private key; empty when only external CAs have it.</param>
/// <param name="IntermediatesPem">
/// The next root, cross-signed by the present one. It is sent with every certificate while the root rotates, so that members that trust only the present root accept
/// the certificate.
/// </param>
/// <param name="Urls">The external CAs that sign for this root. They are used before the key, as in stock.</param>
internal sealed record IssuingRoot(ByteString CertificatePem, ByteString KeyPem, ByteString IntermediatesPem, IReadOnlyList<string> Urls)
{
    public static IssuingRoot Of(Cluster cluster)
    {
        var root = cluster.RootCa;
        var (certificate, key, intermediates) = root.RootRotation is { } rotation
            ? (rotation.CaCert, rotation.CaKey, rotation.CrossSignedCaCert)
            : (root.CaCert, root.CaKey, ByteString.Empty);
        return new IssuingRoot(certificate, key, intermediates, UrlsOf(cluster.Spec?.CaConfig, root.CaCert, certificate));
    }

    /// <summary>Returns the URLs of the external CAs that have the key of a root.</summary>
    /// <param name="presentPem">The present root. It applies to external CAs whose configuration names no root.</param>
    public static IReadOnlyList<string> UrlsOf(CAConfig? config, ByteString presentPem, ByteString wantedPem)
    {
        if (config is not { ExternalCas.Count: > 0 })
            return [];
        var wanted = PemCertificates.Normalize(wantedPem);
        return [.. config.ExternalCas
            .Where(ca => ca.Protocol == ExternalCA.Types.CAProtocol.Cfssl && PemCertificates.Normalize(ca.CaCert.IsEmpty ? presentPem : ca.CaCert).Equals(wanted))
            .Select(ca => ca.Url)];
    }

    /// <summary>The roots that members trust: the present one, followed by the next one while the root rotates.</summary>
    public static ByteString TrustedBy(RootCA root) =>
        root.RootRotation is { } rotation ? ByteString.CopyFrom([.. root.CaCert.Span, .. rotation.CaCert.Span]) : root.CaCert;
}
