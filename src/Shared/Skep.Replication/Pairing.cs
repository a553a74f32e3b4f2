namespace Skep.Replication;

public enum PairState
{
    /// <summary>The copies were last known to be in sync, so the standby may take over.</summary>
    Paired,

    /// <summary>The former standby has got a grant, and has not reported its promotion. Its copy may still turn out to be stale.</summary>
    TakingOver,

    /// <summary>Only the owner's copy is known to have every write.</summary>
    Single,
}

/// <summary>Which nodes hold the copies of a replicated volume. Only the leader changes it.</summary>
/// <param name="Epoch">Rises with each change, and never repeats.</param>
/// <param name="Formed">The epoch at which these two nodes became a pair. It tells their copies from those of a former pair.</param>
public sealed record Pairing(string Owner, string Standby, PairState State, long Epoch, long Formed)
{
    /// <summary>Whether it comes from a backup of the cluster, and may be older than what the nodes know.</summary>
    public bool IsRestored { get; init; }
}
