using Skep.Leader.Affinity;
using Skep.Leader.Automation;
using Skep.Leader.Holding;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Priorities;

/// <summary>The room that a waiting task will take on a node.</summary>
/// <param name="IsSoon">False if it waits for a long stop period.</param>
internal readonly record struct RoomClaim(TaskRecord Sample, bool IsSoon);

/// <summary>A task that can be evicted, or the room that a stopped one holds.</summary>
/// <param name="Task">Null for held room.</param>
internal sealed record Victim(string ServiceId, TaskRecord? Task, Reservation Amount, int Priority);

/// <summary>Finds, on one node after another, the fewest tasks that must go so that a waiting task fits.</summary>
/// <param name="affinity">The waiting task's. It never evicts a service that one of its rules concerns.</param>
internal sealed class VictimSearch(Turn turn, TaskRecord waiting, NodeFilters filters, ServiceAffinity? affinity)
{
    /// <summary>A task that overruns its stop period by this much may never end, so its room is not waited for.</summary>
    private static readonly TimeSpan StopMargin = TimeSpan.FromMinutes(1);

    /// <summary>A longer stop period is waited for only if nothing else helps. Otherwise any tenant could hold up others.</summary>
    private static readonly TimeSpan QuickStop = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan DefaultStopPeriod = TimeSpan.FromSeconds(10);

    private readonly Wire.Resources _reserved = waiting.Spec.Spec.Resources.Reservations;
    private readonly Dictionary<TaskSpecRecord, int?> _evictable = [];

    /// <summary>The number of nodes and tasks that were read.</summary>
    public int Reads { get; private set; }

    /// <summary>Whether the task fits once the stopping tasks have ended.</summary>
    /// <param name="claims">Those on the node's room that come before this one.</param>
    public bool WillFit(NodeLoad node, IEnumerable<RoomClaim> claims) => filters.Pass(Eventually(node, claims));

    /// <inheritdoc cref="WillFit"/>
    public bool WillFitSoon(NodeLoad node, IEnumerable<RoomClaim> claims) => filters.Pass(Soon(node, claims));

    /// <inheritdoc cref="WillFit"/>
    /// <returns>No tasks if it is enough to wait for the stopping ones; null if no eviction helps.</returns>
    public (List<Victim> Victims, bool IsSlow)? VictimsOn(NodeLoad node, IEnumerable<RoomClaim> claims)
    {
        Reads++;
        if (_reserved.NanoCpus > node.Size.NanoCpus || _reserved.MemoryBytes > node.Size.MemoryBytes || !filters.IsSuitable(node))
            return null;
        // The least important go first, then the smallest, and then those that lose the least work.
        var tasks = turn.State.Tasks.OnNode(node.Node.Id).Where(MayEvict)
            .OrderByDescending(task => (task.CreatedAt, task.Slot)).ThenBy(task => task.Id, StringComparer.Ordinal)
            .Select(task => new Victim(task.ServiceId, task, Reservation.Of(task), _evictable[task.Spec]!.Value));
        var eventually = Eventually(node, claims);
        var candidates = eventually.Holds.SelectMany(VictimsIn).Concat(tasks)
            .OrderBy(victim => (victim.Priority, victim.Amount.NanoCpus, victim.Amount.MemoryBytes)).ToList();
        if (Choose(candidates, [eventually]) is not { } slow)
            return null;
        // A successor of the service's own task cannot start earlier anyway.
        if (slow.Count == 0 && turn.State.Tasks.OnNode(node.Node.Id).Any(task => task.ServiceId == waiting.ServiceId && IsStopping(task)))
            return (slow, false);
        var quickOnes = candidates.FindAll(victim => victim.Task is null || StopPeriodOf(victim.Task) <= QuickStop);
        var quick = Choose(quickOnes, [Eventually(node, claims), Soon(node, claims)]);
        return (quick ?? slow, quick is null);
    }

    /// <param name="loads">The task must fit into each without the victims. They are changed.</param>
    private List<Victim>? Choose(List<Victim> candidates, NodeLoad[] loads)
    {
        var need = loads.Select(load => load.ShortfallOf(_reserved, filters.OfNode)).Aggregate((one, other) => one.AtLeast(other));
        if (SmallestCover.Of([.. candidates.Select(victim => AmountsOf(victim.Amount))], AmountsOf(need)) is not { } chosen)
            return null;
        var victims = chosen.ConvertAll(index => candidates[index]);
        foreach (var load in loads)
        {
            foreach (var victim in victims)
            {
                load.ShrinkHold(victim.ServiceId, victim.Amount);
                if (victim.Task is { } task)
                    load.Remove(task);
            }
        }
        return Array.TrueForAll(loads, filters.HasRoom) ? victims : null;
    }

    private IEnumerable<Victim> VictimsIn(RoomHold hold)
    {
        var priority = ServicePriority.Of(turn.State, hold.Service.Spec.Annotations);
        return hold.Room.IsProtected || hold.IsOpenTo(filters.OfNode) || !IsOutranked(hold.Service, priority)
            ? []
            : hold.UnusedByTask().Select(amount => new Victim(hold.Service.Id, null, amount, priority));
    }

    private IEnumerable<string> Kinds => _reserved.Generic.Select(asked => asked.DiscreteResourceSpec?.Kind ?? "");

    private long[] AmountsOf(Reservation amount) => [amount.NanoCpus, amount.MemoryBytes, .. Kinds.Select(amount.CountOf)];

    private NodeLoad Eventually(NodeLoad node, IEnumerable<RoomClaim> claims) => Without(node, IsStopping, claims);

    private NodeLoad Soon(NodeLoad node, IEnumerable<RoomClaim> claims) =>
        Without(node, task => IsStopping(task) && TimeLeft(task) <= QuickStop, claims.Where(claim => claim.IsSoon));

    private NodeLoad Without(NodeLoad node, Func<TaskRecord, bool> hasEnded, IEnumerable<RoomClaim> claims)
    {
        Reads += turn.State.Tasks.OnNode(node.Node.Id).Count;
        var load = NodeLoads.LoadOf(turn.State, node.Node, node.Holds, task => !hasEnded(task));
        foreach (var claim in claims)
            load.Add(claim.Sample, load.ChooseGeneric(claim.Sample.Spec.Spec.Resources.Reservations.Generic));
        return load;
    }

    private static TimeSpan StopPeriodOf(TaskRecord task) =>
        ServiceDefaults.Positive(task.Spec.Spec.Container?.StopGracePeriod) ?? DefaultStopPeriod;

    private TimeSpan TimeLeft(TaskRecord stopping) => StopPeriodOf(stopping) - (turn.Now - stopping.UpdatedAt);

    private bool IsStopping(TaskRecord task) => !task.IsWanted && NodeLoads.Holds(task) && TimeLeft(task) > -StopMargin;

    private bool MayEvict(TaskRecord task)
    {
        if (!task.IsWanted || !NodeLoads.Holds(task))
            return false;
        if (!_evictable.TryGetValue(task.Spec, out var priority))
            _evictable[task.Spec] = priority = PriorityIfEvictable(task);
        return priority is not null && !IsWatched(turn.State.Services[task.ServiceId], task);
    }

    private int? PriorityIfEvictable(TaskRecord task) =>
        task.Spec.Spec.Resources?.Reservations is not null
        && turn.State.Services.TryGetValue(task.ServiceId, out var service)
        && ServicePriority.Of(turn.State, task) is var priority && IsOutranked(service, priority)
        && ServicePriority.Protection(service.Spec, task.Spec.Spec) is null
            ? priority
            : null;

    private bool IsOutranked(Wire.Service service, int priority) =>
        priority < filters.OfNode.Priority && !ServicePriority.IsTied(service, affinity);

    /// <summary>A move or an update would take the task's end for a failure. Both watch it only for a short time.</summary>
    private bool IsWatched(Wire.Service service, TaskRecord task) =>
        service.Automation?.Moves.Any(move => move.NewTaskId == task.Id || (move.TaskId == task.Id && move.NewTaskId.Length > 0)) == true
        || (service.IsUpdating() && (task.State < Wire.TaskState.Running
            || turn.Now - task.StatusTime() <= ServiceDefaults.MonitorOf(service.Spec.Update ?? ServiceDefaults.Update)));
}
