using Skep.Errands.Faults;
using Skep.Errands.Load;
using Skep.Errands.Membership;
using Skep.Errands.Repositories;
using Skep.Errands.Volumes;
using Skep.Leader.Errands;

namespace Skep.Manager;

/// <summary>The leader's errands. They run side by side.</summary>
internal static class ManagerErrands
{
    public static IReadOnlyList<IErrand> Create(IReplica replica, Leadership leadership, MemberWorld world) =>
    [
        new KeepMembership(replica, leadership.PassOnAsync, world.Time, world.Loggers.CreateLogger<KeepMembership>()),
        .. world.Faults is { } outlet ? [new ReportFaults(outlet, world.Time, world.Loggers.CreateLogger<ReportFaults>())] : (IErrand[])[],
        .. world.Loads is { } loads
            ? [new Rebalance(loads, world.Time), new EmptyNodes(loads, world.Time), new FollowLoad(loads, world.Time)]
            : (IErrand[])[],
        .. world.Repositories is { } repositories ? [new FollowRepositories(repositories, world.Time)] : (IErrand[])[],
        .. world.Volumes is { } confirm ? [new ConfirmVolumes(confirm, world.Time)] : (IErrand[])[],
    ];
}
