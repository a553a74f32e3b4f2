namespace Skep.Manager.Life;

/// <summary>What a host is in a cluster.</summary>
public enum HostStage
{
    /// <summary>The host belongs to no cluster, as far as its skepd knows.</summary>
    None,

    /// <summary>The host is about to become a member or a standby.</summary>
    Pending,

    /// <summary>The host is a manager.</summary>
    Member,

    /// <summary>The host belongs to the cluster and is no manager. It waits for its promotion.</summary>
    Standby,

    /// <summary>The host is a manager whose keys wait for <c>docker swarm unlock</c>.</summary>
    Locked,

    /// <summary>The cluster has removed the host, and its operator has not run <c>docker swarm leave</c> yet.</summary>
    Removed,

    /// <summary>The host should be a manager and cannot. <see cref="HostLife.Error"/> says why.</summary>
    Failed,
}

/// <summary>Lists which stage may follow which, and what causes the change. docs/internals/design.md draws the same table.</summary>
public static class HostStages
{
    public static IReadOnlyList<(HostStage From, HostStage To, string By)> Moves { get; } =
    [
        (HostStage.None, HostStage.Pending, "init, join, or skepd starts"),
        (HostStage.Pending, HostStage.Member, "its log and its port are open"),
        (HostStage.Pending, HostStage.Standby, "it joined with the worker token"),
        (HostStage.Pending, HostStage.Locked, "its keys are locked"),
        (HostStage.Pending, HostStage.None, "it could not join"),
        (HostStage.Pending, HostStage.Failed, "its log or its port cannot be opened"),
        (HostStage.Member, HostStage.Standby, "demoted"),
        (HostStage.Member, HostStage.Pending, "init --force-new-cluster"),
        (HostStage.Member, HostStage.Removed, "removed"),
        (HostStage.Member, HostStage.None, "leave"),
        (HostStage.Standby, HostStage.Pending, "promoted"),
        (HostStage.Standby, HostStage.Removed, "removed"),
        (HostStage.Standby, HostStage.None, "leave"),
        (HostStage.Locked, HostStage.Pending, "unlock"),
        (HostStage.Locked, HostStage.None, "leave"),
        (HostStage.Removed, HostStage.Pending, "init --force-new-cluster"),
        (HostStage.Removed, HostStage.None, "leave"),
        (HostStage.Failed, HostStage.Pending, "init --force-new-cluster"),
        (HostStage.Failed, HostStage.None, "leave"),
    ];

    public static bool MayFollow(HostStage from, HostStage to) => Moves.Any(move => move.From == from && move.To == to);
}
