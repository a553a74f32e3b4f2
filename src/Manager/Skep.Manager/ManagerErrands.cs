using Skep.Errands.Faults;
using Skep.Errands.Load;
using Skep.Errands.Membership;
using Skep.Errands.Recovery;
using Skep.Errands.Repositories;
using Skep.Errands.Volumes;
using Skep.Leader.Errands;

namespace Skep.Manager;

/// <summary>The leader's errands, and the I/O that they need. They run side by side.</summary>
/// <param name="Faults">Who hears of faults; null: nobody.</param>
/// <param name="Loads">Who measures loads; null: nothing is rebalanced or scaled.</param>
/// <param name="Repositories">Who deploys the repositories that are followed; null: nobody.</param>
/// <param name="Volumes">Null if volume records are confirmed only by hand.</param>
/// <param name="Recovery">Null if the work of killed commands waits for a person.</param>
public sealed record ManagerErrands(
    FaultOutlet? Faults = null, ILoadSource? Loads = null, IRepositories? Repositories = null, VolumeConfirmer? Volumes = null,
    IRecovery? Recovery = null)
{
    internal IReadOnlyList<IErrand> Create(IReplica replica, Leadership leadership, TimeProvider time, ILoggerFactory loggers)
    {
        List<IErrand> errands = [new KeepMembership(replica, leadership.PassOnAsync, time, loggers.CreateLogger<KeepMembership>())];
        if (Faults is not null)
            errands.Add(new ReportFaults(Faults, time, loggers.CreateLogger<ReportFaults>()));
        if (Loads is not null)
            errands.AddRange(new Rebalance(Loads, time), new EmptyNodes(Loads, time), new FollowLoad(Loads, time));
        if (Repositories is not null)
            errands.Add(new FollowRepositories(Repositories, time));
        if (Volumes is not null)
            errands.Add(new ConfirmVolumes(Volumes, time));
        if (Recovery is not null)
            errands.Add(new ResolveAbandoned(Recovery, time));
        return errands;
    }
}
