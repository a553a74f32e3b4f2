using Skep.Planning.Releases;

namespace Skep.Planning;

/// <summary>What a plan is for.</summary>
public sealed record PlanOptions
{
    /// <summary>The option that names a volume whose data a deployment may leave behind.</summary>
    public const string AbandonOption = "--abandon-volume";

    /// <summary>See <see cref="AbandonOption"/>.</summary>
    public IReadOnlySet<string> AbandonedVolumes { get; init; } = new HashSet<string>();

    /// <summary>How long a service may take to become ready.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The commit that GitOps deploys; null if a user has asked.</summary>
    public string? GitOpsCommit { get; init; }

    /// <summary>The release that a rollback restores; null for a deployment.</summary>
    public Release? Restores { get; init; }
}
