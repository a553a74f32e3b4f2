using Skep.Leader.Allocation;
using Skep.Leader.Certificates;
using Skep.Leader.Enforcement;
using Skep.Leader.Namespaces;
using Skep.Leader.Nodes;
using Skep.Leader.Orchestration;
using Skep.Leader.Replicas;
using Skep.Leader.Scheduling;
using Skep.Leader.Volumes;

namespace Skep.Manager;

/// <summary>The leader's rules, in the order in which they run in a turn. The order follows a task's life.</summary>
public static class ManagerRules
{
    public static IReadOnlyList<IRule> Create() => After(formerLeader: () => 0);

    /// <param name="formerLeader">The Raft id of the manager that led before; 0 if there is none.</param>
    public static IReadOnlyList<IRule> After(Func<ulong> formerLeader) => With(new RestartSupervisor(), formerLeader);

    private static IReadOnlyList<IRule> With(RestartSupervisor restarts, Func<ulong> formerLeader) =>
    [
        new MissingNodesRule(),
        new MissingNodesRule { IsForTrusted = false },
        new UnseenNodesRule(),
        new ExpiredNodesRule(),
        new NodeMoveRule(),
        new GossipKeysRule(),
        new RootRotationRule(),
        new ReplicaRule(restarts),
        .. ServiceRules.With(restarts),
        new ConstraintEnforcementRule(),
        new AllocationRule(),
        new SchedulingRule(restarts) { FormerLeader = formerLeader },
        new VolumeOptionsRule(),
    ];
}
