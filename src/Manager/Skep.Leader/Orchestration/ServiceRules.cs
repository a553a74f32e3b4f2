using Skep.Leader.Reaping;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scaling;
using Skep.Leader.Schedules;
using Skep.Leader.Updating;

namespace Skep.Leader.Orchestration;

/// <summary>The rules that give services their tasks, in the order in which they run.</summary>
public static class ServiceRules
{
    /// <summary>Creates the rules for one term.</summary>
    public static IReadOnlyList<IRule> Create() => With(new RestartSupervisor());

    /// <param name="restarts">The scheduler needs it too, for the tasks that it evicts.</param>
    public static IReadOnlyList<IRule> With(RestartSupervisor restarts)
    {
        var updates = new UpdateSupervisor(restarts);
        // Each feeds the next: what a service wants, how it gets there, what may start, what is left over.
        return
        [
            new RemovedServices(),
            new OrphanedTasks(),
            new ScheduleRule(restarts),
            new TaskMover(),
            new ReplicatedServices(restarts, updates),
            new RegistryScaleRule(),
            new GlobalServices(restarts, updates),
            new JobServices(restarts),
            updates,
            restarts,
            new Holding.RoomReleaseRule(),
            new RunRule(restarts),
            new TaskReaper(),
        ];
    }
}
