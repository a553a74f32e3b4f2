using System.Diagnostics.Metrics;

namespace Skep.Security;

/// <summary>The metrics of this project. docs/reference/metrics.md lists them.</summary>
internal static class SecurityMetrics
{
    private static readonly Meter Meter = new("Skep.Security");

    private static readonly Counter<long> Refusals = Meter.CreateCounter<long>(
        "skep_security_refusals_total", unit: null, "What was refused on the cluster port, by kind: connection, call, certificate.", [new("kind", null)]);

    private static readonly Counter<long> Certificates = Meter.CreateCounter<long>(
        "skep_security_certificates_issued_total", unit: null, "Node certificates issued, by kind: join, renewal.", [new("kind", null)]);

    public static void Refused(string kind) => Refusals.Add(1, new KeyValuePair<string, object?>("kind", kind));

    public static void Issued(string kind) => Certificates.Add(1, new KeyValuePair<string, object?>("kind", kind));
}
