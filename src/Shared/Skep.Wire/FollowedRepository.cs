using System.Globalization;

namespace Skep.Wire;

/// <summary>
/// A repository whose branch the leader deploys. It is a secret named skep-follow-NAME: its data has the keys and the settings for skep, and its labels say how the last commit stands.
/// </summary>
public sealed class FollowedRepository
{
    public const string Prefix = "skep-follow-";

    public const string AddressLabel = "skep.follow";
    public const string EveryLabel = "skep.follow.every";
    public const string CommitLabel = "skep.follow.commit";
    public const string StateLabel = "skep.follow.state";
    public const string WhyLabel = "skep.follow.why";

    /// <summary>The project that it deploys. Release 0.2.0 did not write it.</summary>
    public const string ProjectLabel = "skep.follow.project";

    /// <summary>Why the last look did not get as far as a deployment.</summary>
    public const string FaultLabel = "skep.follow.fault";

    /// <summary>The hash of the webhook's token.</summary>
    public const string HookLabel = "skep.follow.hook";

    /// <summary>Set by the webhook, and emptied when the leader looks. With <see cref="Retry"/>, a commit that failed is tried again.</summary>
    public const string CalledLabel = "skep.follow.called";

    public const string Retry = "retry";
    public const string Deploying = "deploying";
    public const string Deployed = "deployed";
    public const string Failed = "failed";

    private readonly Annotations _annotations;

    private FollowedRepository(Annotations annotations) => _annotations = annotations;

    public string Name => _annotations.Name[Prefix.Length..];

    public TimeSpan Every => TimeSpan.FromSeconds(int.TryParse(this[EveryLabel], CultureInfo.InvariantCulture, out var seconds) ? Math.Clamp(seconds, 1, 86_400) : 60);

    public string ShortCommit => string.Concat(this[CommitLabel].Take(8));

    public string Standing => $"{Name} follows {this[AddressLabel]}: {(this[FaultLabel].Length > 0 ? "the last look failed" : this[StateLabel] is [_, ..] state ? $"{ShortCommit} {state}" : "no commit yet")}";

    /// <summary>What failed, or what the commit changed.</summary>
    public string Why => this[FaultLabel] is [_, ..] fault ? fault : this[WhyLabel];

    /// <summary>A label; empty if there is none.</summary>
    public string this[string label] => _annotations.Label(label) ?? "";

    /// <returns>Null for any other secret. Those of namespaces never count, because a deployment may do everything.</returns>
    public static FollowedRepository? Of(Annotations? secret) =>
        secret is not null && secret.Name.StartsWith(Prefix, StringComparison.Ordinal) && !secret.Name.Contains('@', StringComparison.Ordinal) && secret.Label(AddressLabel) is not null ? new(secret) : null;

    public static string HashOf(string token) => Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(token)));

    /// <summary>The request that sets labels of a repository's secret.</summary>
    public static UpdateSecretRequest Set(Secret secret, params (string Name, string Value)[] labels)
    {
        var annotations = secret.Spec.Annotations.Clone();
        foreach (var (name, value) in labels)
            annotations.Labels[name] = value;
        return new() { SecretId = secret.Id, SecretVersion = secret.Meta.Version, Spec = new() { Annotations = annotations } };
    }

    public string Describe() => Why.Length == 0 ? Standing : $"{Standing} ({Why.TrimEnd('.')})";
}
