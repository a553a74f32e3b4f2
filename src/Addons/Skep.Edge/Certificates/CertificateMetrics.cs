using Skep.Routes;
using Skep.Web;

namespace Skep.Edge.Certificates;

/// <summary>The ends of all certificates that are needed, as Prometheus reads them.</summary>
internal static class CertificateMetrics
{
    public static string Export(IReadOnlyList<string> hosts, IReadOnlyList<SealedCertificate> certificates, DateTimeOffset now)
    {
        var (text, table) = (new MetricsText(), new CertificateTable<SealedCertificate>(certificates));
        var names = hosts.Select(host => (Labels: ((string, string)[])[("name", host)], Certificate: table.Find(host, now))).ToList();
        text.Add("skep_edge_certificate_end_timestamp_seconds", "gauge",
            "When the hostname's certificate expires; 0 if it has none.", names.Select(name => (name.Labels, (double?)(name.Certificate?.Until.ToUnixTimeSeconds() ?? 0))));
        text.Add("skep_edge_certificate_late_timestamp_seconds", "gauge", "When the renewal of the certificate is overdue.", names.Select(name => (name.Labels, (double?)(name.Certificate?.LateAt.ToUnixTimeSeconds() ?? 0))));
        return text.ToString();
    }
}
