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

    /// <summary>In <see cref="WhyLabel"/>, it precedes each note of the plan. The notes come last.</summary>
    public const string NoteSeparator = "; note: ";

    /// <summary>The project that it deploys. Release 0.2.0 did not write it.</summary>
    public const string ProjectLabel = "skep.follow.project";

    /// <summary>The release that ran when the commit was deployed. A commit that changes nothing makes no new one.</summary>
    public const string ReleaseLabel = "skep.follow.release";

    /// <summary>While it has a value, the leader starts no deployment.</summary>
    public const string PausedLabel = "skep.follow.paused";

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
    public const string RolledBack = "rolled back";
    public const string Replaced = "replaced";
    public const string Removed = "removed";

    private readonly Annotations _annotations;

    private FollowedRepository(Annotations annotations) => _annotations = annotations;

    public string Name => _annotations.Name[Prefix.Length..];

    /// <summary>Where the project is not recorded yet, it usually has the repository's name.</summary>
    public string Project => this[ProjectLabel] is [_, ..] project ? project : Name;

    public bool IsPaused => this[PausedLabel].Length > 0;

    /// <summary>The state of the commit. Only <see cref="Observe"/> knows whether a deployed one still runs.</summary>
    public string State => Undone?.State ?? this[StateLabel];

    public TimeSpan Every => TimeSpan.FromSeconds(int.TryParse(this[EveryLabel], CultureInfo.InvariantCulture, out var seconds) ? Math.Clamp(seconds, 1, 86_400) : 60);

    public string ShortCommit => string.Concat(this[CommitLabel].Take(8));

    public string Standing
    {
        get
        {
            var commit = State.Length > 0 ? $"{ShortCommit} {State}" : "no commit yet";
            var standing = this[FaultLabel].Length > 0 ? "the last poll failed" : commit;
            return $"{Name} follows {this[AddressLabel]}{(IsPaused ? " (paused)" : "")}: {standing}";
        }
    }

    /// <summary>What the commit changed, why it failed, or what runs instead.</summary>
    public string Outcome => Undone?.Why ?? this[WhyLabel];

    /// <summary>What failed, or else the outcome without the notes of its plan.</summary>
    public string Why => this[FaultLabel] is [_, ..] fault ? fault : State == Deployed ? Outcome.Split(NoteSeparator)[0] : Outcome;

    private (string State, string Why)? Undone { get; init; }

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

    /// <summary>Compares a deployed commit with what its project runs now.</summary>
    /// <param name="hasServices">Whether the project has any.</param>
    /// <param name="configs">The labels of configs, among them the project's releases.</param>
    public FollowedRepository Observe(bool hasServices, IEnumerable<IReadOnlyDictionary<string, string>?> configs)
    {
        if (this[StateLabel] != Deployed)
            return this;
        if (!hasServices && this[ProjectLabel].Length > 0)
            return new(_annotations) { Undone = (Removed, $"{Project} has no services") };

        const string Release = "io.skep.release";
        var current = configs.OfType<IReadOnlyDictionary<string, string>>()
            .Where(labels => labels.GetValueOrDefault("io.skep.project") == Project)
            .Where(labels => labels.GetValueOrDefault($"{Release}.outcome") == "succeeded")
            .MaxBy(labels => int.TryParse(labels.GetValueOrDefault(Release), CultureInfo.InvariantCulture, out var n) ? n : 0);
        if (current is null)
            return this;
        var (number, restored) = (current.GetValueOrDefault(Release), current.GetValueOrDefault($"{Release}.restored"));
        var commit = current.GetValueOrDefault($"{Release}.commit", "");
        // If an older skep deployed the commit, only a rollback is known to have come later.
        var isOwn = this[ReleaseLabel] is [_, ..] own
            ? own == number || own == restored
            : restored is null || commit == this[CommitLabel];
        if (isOwn)
            return this;
        var runs = $"release {number} runs{(commit.Length > 0 ? $", from commit {string.Concat(commit.Take(8))}" : "")}";
        return new(_annotations) { Undone = (restored is null ? Replaced : RolledBack, runs) };
    }

    public string Describe() => Why.Length == 0 ? Standing : $"{Standing} ({Why.TrimEnd('.')})";
}
