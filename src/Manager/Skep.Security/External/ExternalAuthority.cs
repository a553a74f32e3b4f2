using Skep.Wire;

namespace Skep.Security.External;

/// <summary>Requests certificates from external CAs, and checks that the answers are what was requested.</summary>
/// <param name="certificate">This manager's certificate, which the CAs ask for.</param>
internal sealed class ExternalAuthority(ManagerCertificate certificate, TimeProvider time) : IDisposable
{
    /// <summary>The CA's profile for certificates of other CAs. Nodes' certificates use the default profile.</summary>
    private const string CrossSignProfile = "CA";

    private const string BasicConstraints = "2.5.29.19";

    private readonly CfsslClient _client = new(certificate, time);

    /// <summary>Requests a node's certificate.</summary>
    /// <param name="trusted">The roots that must have signed the CA's own certificate.</param>
    /// <exception cref="ExternalAuthorityException">No CA issued a correct certificate.</exception>
    public async Task<ByteString> SignAsync(IssuingRoot root, ClusterRoots trusted, ByteString csr, PublicKey key, NodeIdentity identity, CancellationToken cancellation)
    {
        var isManager = identity.Role == NodeRole.Manager;
        var unit = isManager ? NodeIdentity.ManagerUnit : NodeIdentity.WorkerUnit;
        var pem = await _client.SignAsync(root.Urls, trusted, new CfsslRequest
        {
            // New nodes and nodes that renew expect the last name in a manager's certificate.
            Hosts = isManager ? [unit, identity.NodeId, NodeIdentity.CaName] : [unit, identity.NodeId],
            CertificateRequest = csr.ToStringUtf8(),
            Subject = new CfsslSubject(identity.NodeId, [new CfsslName { Unit = unit, Organization = identity.ClusterId }]) { SerialNumber = identity.SerialNumber },
        }, cancellation).ConfigureAwait(false);
        return Flaw(pem, root.CertificatePem, key, signed => IsOf(identity, signed) && signed.MatchesHostname(unit)) is { } flaw
            ? throw Useless(flaw)
            : pem;
    }

    /// <summary>Requests a certificate for another root, signed by the root whose key the CAs have.</summary>
    /// <exception cref="ExternalAuthorityException">No CA issued a correct certificate.</exception>
    public async Task<ByteString> CrossSignAsync(IReadOnlyList<string> urls, ByteString presentPem, RootCertificateAuthority other, CancellationToken cancellation)
    {
        var subject = other.Certificate.SubjectName;
        var pem = await _client.SignAsync(urls, ClusterRoots.Parse(presentPem.Span), new CfsslRequest
        {
            CertificateRequest = other.CreateCrossSigningRequest(),
            Subject = new CfsslSubject(other.Certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false), [NameOf(subject)]),
            Profile = CrossSignProfile,
            // CFSSL takes only names from the request, so the extension that marks a CA is sent separately.
            Extensions = [.. other.Certificate.Extensions.Where(e => e.Oid?.Value == BasicConstraints)
                .Select(e => new CfsslExtension(BasicConstraints, e.Critical, Convert.ToHexStringLower(e.RawData)))],
        }, cancellation).ConfigureAwait(false);
        return Flaw(pem, presentPem, other.Certificate.PublicKey, signed => signed.SubjectName.RawData.AsSpan().SequenceEqual(subject.RawData)) is { } flaw
            ? throw Useless(flaw)
            : pem;
    }

    /// <summary>Returns null when the CA can be reached and the root has signed its certificate; else what is wrong.</summary>
    public Task<string?> FlawAsync(string url, ByteString rootPem, CancellationToken cancellation) =>
        _client.FlawAsync(url, ClusterRoots.Parse(rootPem.Span), cancellation);

    public void Dispose() => _client.Dispose();

    private string? Flaw(ByteString pem, ByteString rootPem, PublicKey key, Func<X509Certificate2, bool> isFor)
    {
        try
        {
            var certificates = PemCertificates.Read(pem.Span);
            if (certificates.Count == 0)
                return "is none";
            var signed = certificates[0];
            if (!signed.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(key.ExportSubjectPublicKeyInfo()))
                return "has another key than was asked for";
            if (!isFor(signed))
                return $"has another subject than was asked for ({signed.Subject})";
            return ClusterRoots.Parse(rootPem.Span).Check(signed, time.GetUtcNow()) is { } flaw ? $"the root itself has not signed: {flaw}" : null;
        }
        catch (CryptographicException e)
        {
            return $"cannot be read: {e.Message}";
        }
    }

    /// <summary>Whether the certificate is for this identity. The CA may leave out the Raft id. Then only the state says which Raft member the manager is.</summary>
    private static bool IsOf(NodeIdentity identity, X509Certificate2 signed) =>
        NodeIdentity.FromSubject(signed.SubjectName) is { } named && (named == identity || named == identity with { RaftId = 0 });

    private static ExternalAuthorityException Useless(string flaw) => new($"the external CA answered with a certificate that {flaw}");

    private static CfsslName NameOf(X500DistinguishedName subject)
    {
        var parts = subject.EnumerateRelativeDistinguishedNames().Where(part => !part.HasMultipleElements)
            .ToLookup(part => part.GetSingleElementType().Value, part => part.GetSingleElementValue());
        return new CfsslName
        {
            Country = parts["2.5.4.6"].FirstOrDefault(),
            State = parts["2.5.4.8"].FirstOrDefault(),
            Locality = parts["2.5.4.7"].FirstOrDefault(),
            Organization = parts["2.5.4.10"].FirstOrDefault(),
            Unit = parts["2.5.4.11"].FirstOrDefault(),
        };
    }
}
