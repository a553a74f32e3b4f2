using System.Security.Cryptography;
using System.Text;

namespace Skep.Routes;

/// <summary>A route whose latest requests have mostly ended in a 5xx status, or found no connection to a task.</summary>
/// <param name="Key">See <see cref="KeyOf"/>.</param>
/// <param name="Status">That of the last failure, or <see cref="NoConnection"/>.</param>
/// <param name="Since">When the first of these failed requests began, by the controller's clock.</param>
public sealed record FailingRoute(string Key, int Status, DateTimeOffset Since, FailureEvidence Evidence)
{
    public const int NoConnection = 0;

    /// <summary>How long a request waits for a task that accepts connections.</summary>
    public static readonly TimeSpan ConnectionWait = TimeSpan.FromSeconds(10);

    /// <summary>A rule may contain a secret, so its hash is just long enough to tell a service's routes apart.</summary>
    public static string KeyOf(Route route) =>
        $"{route.Service}:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(MatchOf(route))), 0, 2)}";

    /// <summary>Equal for routes that get the same requests, whatever their service and port.</summary>
    public static string MatchOf(Route route) => $"{route.IsHttps} {route.Rule.Text}";
}

public enum FailureEvidence
{
    /// <summary>One request has failed, or none in the last seconds.</summary>
    Weak,

    /// <summary>The last two requests have failed.</summary>
    Growing,

    /// <summary>The failures go on, and clearly outnumber the other requests.</summary>
    Clear,
}
