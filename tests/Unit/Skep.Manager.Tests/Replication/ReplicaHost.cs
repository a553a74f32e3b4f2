using Skep.Replication;

namespace Skep.UnitTests.Replication;

internal enum RequestKind
{
    None,
    Grant,
    Promotion,
    Sync,
    Standby,
}

/// <summary>On its way to the leader, for any time.</summary>
internal readonly record struct Request(RequestKind Kind, long Epoch);

/// <summary>A host in the model: DRBD's state, the truth about its data, and its agent's memory.</summary>
internal sealed record ReplicaHost
{
    public DiskState Disk { get; init; }

    public bool IsPrimary { get; init; }

    /// <summary>Whether DRBD knows that the peer is stale, and so writes without it. This survives a power cut.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Whether DRBD has begun a new generation of data since the copies were in sync.</summary>
    public bool HasChanged { get; init; }

    /// <summary>Whether it has every acknowledged write. Nobody in the cluster can see this.</summary>
    public bool HasAll { get; init; }

    /// <summary>That of the pair for which DRBD is configured; 0 for none.</summary>
    public long Formed { get; init; }

    public Pairing? Known { get; init; }

    public Request Ask { get; init; }

    public Request Report { get; init; }

    /// <summary>On its way back.</summary>
    public Pairing? Grant { get; init; }

    public bool IsRequestOpen { get; init; }

    /// <summary>Whether it has told a restored cluster what it knows.</summary>
    public bool HasAnswered { get; init; }

    public Pairing? Answer { get; init; }

    public bool IsUpToDate => Disk == DiskState.UpToDate;

    public bool WritesAlone => IsPrimary && IsAlone && IsUpToDate;
}
