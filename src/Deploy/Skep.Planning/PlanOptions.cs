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

    /// <summary>For the preview of a rollback with data; null otherwise.</summary>
    public DataReplacement? Replacement { get; init; }

    /// <summary>The abandoned volumes that were found empty, and that the user need not have named.</summary>
    public IReadOnlyList<string> EmptyVolumes { get; private init; } = [];

    public PlanOptions WithEmpty(IReadOnlyList<string> volumes) =>
        this with { EmptyVolumes = volumes, AbandonedVolumes = AbandonedVolumes.Union(volumes).ToHashSet() };
}

/// <summary>A restore that will precede the plan.</summary>
/// <param name="Release">See <see cref="DueJobs.Label"/>.</param>
public sealed record DataReplacement(IReadOnlySet<string> Volumes, int Release)
{
    /// <summary>The cluster as that restore will leave it.</summary>
    public ClusterFacts ApplyTo(ClusterFacts cluster) => cluster with
    {
        VolumeRecords = cluster.VolumeRecords.ToDictionary(one => one.Key, one => Volumes.Contains(one.Key)
            ? one.Value with { IsHeld = false, IsRestoring = false, Doubt = default, FirstStart = default, Left = null }
            : one.Value),
    };
}
