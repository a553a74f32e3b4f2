namespace Skep.Routes;

/// <summary>What the labels of a config tell of the certificate in it.</summary>
/// <param name="Host">Its names, with spaces in between. One that begins with "*." stands for all names that have one word in its place.</param>
/// <param name="Until">When it ends.</param>
/// <param name="By">The address of the authority that gave it, <see cref="Own"/> or <see cref="Internal"/>; null if nobody wrote it down.</param>
public record KeptCertificate(string Host, DateTimeOffset From, DateTimeOffset Until, string? By = null)
{
    /// <summary>A certificate that somebody brought. It is not renewed by itself.</summary>
    public const string Own = "own";

    /// <summary>A certificate of the cluster's own authority.</summary>
    public const string Internal = "internal";

    private const string HostLabel = "skep.edge.host";
    private const string FromLabel = "skep.edge.from";
    private const string UntilLabel = "skep.edge.until";
    private const string ByLabel = "skep.edge.by";

    private static readonly TimeSpan LongestWarning = TimeSpan.FromDays(21);

    public IReadOnlyList<string> Names { get; } = Host.Split(' ');

    /// <summary>It is renewed when two thirds of its life are over.</summary>
    public DateTimeOffset RenewedAt => From + ((Until - From) * 2 / 3);

    /// <summary>From then on it is worth a word that nobody has renewed it.</summary>
    public DateTimeOffset LateAt => Until - (Until - From < LongestWarning * 4 ? (Until - From) / 4 : LongestWarning);

    public static KeptCertificate? Read(IReadOnlyDictionary<string, string>? labels) =>
        labels?.GetValueOrDefault(HostLabel) is { Length: > 0 } host && TimeLabel.Read(labels, FromLabel) is { } from && TimeLabel.Read(labels, UntilLabel) is { } until
            ? new(host, from, until, labels.GetValueOrDefault(ByLabel)) : null;

    public void Write(IDictionary<string, string> labels)
    {
        ArgumentNullException.ThrowIfNull(labels);
        (labels[HostLabel], labels[FromLabel], labels[UntilLabel]) = (Host, TimeLabel.Write(From), TimeLabel.Write(Until));
        if (By is not null)
            labels[ByLabel] = By;
    }
}
