namespace Skep.Routes;

/// <summary>What the labels of a config tell of a certificate that is being ordered. It is written before the authority is asked, so that nobody asks twice, and goes when the certificate is there.</summary>
/// <param name="Tries">How often the authority was asked.</param>
/// <param name="Since">When it was asked first.</param>
/// <param name="Next">Nobody asks again before.</param>
/// <param name="Failure">Why there is no certificate; empty while nothing has failed.</param>
public sealed record CertificateOrder(string Host, int Tries, DateTimeOffset Since, DateTimeOffset Next, string Failure)
{
    private const string HostLabel = "skep.edge.order";
    private const string TriesLabel = "skep.edge.tries";
    private const string SinceLabel = "skep.edge.since";
    private const string NextLabel = "skep.edge.next";
    private const string FailureLabel = "skep.edge.failure";
    private const string ForcedLabel = "skep.edge.forced";

    /// <summary>Whether an operator wants a new certificate although the present one is not due.</summary>
    public bool IsForced { get; init; }

    public static CertificateOrder? Read(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(HostLabel) is { Length: > 0 } host && TimeLabel.Read(labels, SinceLabel) is { } since && TimeLabel.Read(labels, NextLabel) is { } next
            ? new(host, int.TryParse(labels.GetValueOrDefault(TriesLabel), NumberStyles.None, CultureInfo.InvariantCulture, out var tries) ? tries : 0, since, next, labels.GetValueOrDefault(FailureLabel) ?? "")
            {
                IsForced = labels.ContainsKey(ForcedLabel),
            }
            : null;

    public void Write(IDictionary<string, string> labels)
    {
        ArgumentNullException.ThrowIfNull(labels);
        (labels[HostLabel], labels[TriesLabel], labels[SinceLabel], labels[NextLabel]) = (Host, Tries.ToString(CultureInfo.InvariantCulture), TimeLabel.Write(Since), TimeLabel.Write(Next));
        labels[FailureLabel] = Failure;
        if (IsForced)
            labels[ForcedLabel] = "true";
    }
}
