namespace Skep.Routes;

/// <summary>Finds the certificate of a name.</summary>
public sealed class CertificateTable<T>(IEnumerable<T> certificates)
    where T : KeptCertificate
{
    private readonly ILookup<string, T> _byName = certificates.SelectMany(certificate => certificate.Names, (certificate, name) => (certificate, name)).ToLookup(one => one.name, one => one.certificate, StringComparer.OrdinalIgnoreCase);

    /// <summary>Of those that have not ended, one for just this name comes before one for many, and then one that somebody brought.</summary>
    public T? Find(string host, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(host);
        var wildcard = host.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot ? $"*{host[dot..]}" : "";
        return _byName[host].Concat(_byName[wildcard]).MaxBy(certificate => (certificate.Until > now, certificate.Names.Contains(host, StringComparer.OrdinalIgnoreCase), certificate.By == KeptCertificate.Own, certificate.Until));
    }
}
