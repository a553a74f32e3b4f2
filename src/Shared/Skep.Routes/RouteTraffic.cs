namespace Skep.Routes;

/// <summary>The requests of each service in the last minutes. The controller keeps them in the labels of a config.</summary>
public static class RouteTraffic
{
    public static readonly TimeSpan Period = TimeSpan.FromMinutes(5);

    private const string Prefix = "skep.edge.traffic.";

    public static RequestCounts Read(IReadOnlyDictionary<string, string> labels, string service) =>
        RequestCounts.Parse(labels.GetValueOrDefault(Prefix + service) ?? "");

    /// <summary>The service whose requests a label counts, here or in the <see cref="RouteProbes"/>; null for other labels.</summary>
    public static string? ServiceOf(string label) =>
        Array.Find([Prefix, RouteProbes.RequestsPrefix], prefix => label.StartsWith(prefix, StringComparison.Ordinal)) is { } found
            ? label[found.Length..]
            : null;

    public static Dictionary<string, string> ToLabels(IEnumerable<KeyValuePair<string, RequestCounts>> services) =>
        services.ToDictionary(service => Prefix + service.Key, service => service.Value.ToString());
}

/// <param name="Errors">Responses with a 5xx status, or that broke off.</param>
/// <param name="Unanswered">Requests whose client gave up waiting.</param>
/// <param name="Missing">Responses with 4xx or an endless redirect, for a page that was served before, and failed handshakes.</param>
public readonly record struct RequestCounts(long Total, long Errors, long Unanswered, long Missing = 0)
{
    public long Failed => Errors + Unanswered + Missing;

    [System.Text.Json.Serialization.JsonIgnore]
    public double FailedShare => (double)Failed / Math.Max(1, Total);

    public static RequestCounts Sum(IEnumerable<RequestCounts> all) => all.Aggregate(default(RequestCounts),
        (sum, one) => new(sum.Total + one.Total, sum.Errors + one.Errors, sum.Unanswered + one.Unanswered, sum.Missing + one.Missing));

    internal static RequestCounts Parse(string text) =>
        Array.ConvertAll(text.Split('/'), RouteProbes.Number) is [var total, var errors, var unanswered, var missing]
            ? new(total, errors, unanswered, missing) : default;

    public override string ToString() => FormattableString.Invariant($"{Total}/{Errors}/{Unanswered}/{Missing}");
}
