using Google.Protobuf;
using Skep.Leader.Certificates;

namespace Skep.Api.Swarm.Figures;

/// <summary>The lives of the nodes' certificates. Each certificate is read once.</summary>
internal sealed class CertificateLives
{
    private Dictionary<ByteString, CertificateLife?> _known = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the lives of these nodes' certificates, and forgets all others.</summary>
    public List<CertificateLife> Of(IReadOnlyCollection<Wire.Node> nodes)
    {
        var present = new Dictionary<ByteString, CertificateLife?>(nodes.Count, ReferenceEqualityComparer.Instance);
        foreach (var node in nodes)
        {
            // A node that changes keeps the bytes of its certificate.
            if (node.Certificate?.Certificate_ is { IsEmpty: false } pem)
                present[pem] = _known.TryGetValue(pem, out var life) ? life : CertificateLife.Of(pem);
        }
        _known = present;
        return [.. present.Values.OfType<CertificateLife>()];
    }
}
