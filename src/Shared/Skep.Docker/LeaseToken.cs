namespace Skep.Docker;

/// <summary>Proves that a command still holds a lease. Skep's managers refuse a write whose tokens are not all current.</summary>
/// <param name="ConfigId">The lease's config.</param>
/// <param name="Token">The value of its <see cref="LeaseLabels.Token"/>.</param>
public sealed record LeaseToken(string ConfigId, string Token)
{
    public const string Header = "Skep-Leases";

    /// <summary>Begins the managers' error. Clients recognise it by these words.</summary>
    public const string Refusal = "this command's lock has expired";

    /// <summary>Keeps the header short enough for proxies. A command takes its most important leases first.</summary>
    public const int MaxPerRequest = 100;

    public static string ToHeader(IEnumerable<LeaseToken> tokens) =>
        string.Join(',', tokens.Take(MaxPerRequest).Select(token => $"{token.ConfigId}={token.Token}"));

    /// <summary>A malformed entry gets an empty token, which is never current.</summary>
    public static IReadOnlyList<LeaseToken> Parse(string? header) =>
    [
        .. from entry in (header ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
               .Take(MaxPerRequest)
           let parts = entry.Split('=', 2)
           select new LeaseToken(parts[0], parts.ElementAtOrDefault(1) ?? ""),
    ];
}
