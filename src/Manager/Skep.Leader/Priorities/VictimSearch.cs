using Skep.Leader.Affinity;
using Skep.Leader.Automation;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Priorities;

/// <summary>The room that a waiting task will take on a node.</summary>
/// <param name="IsSoon">False if it waits for a long stop period.</param>
internal readonly record struct RoomClaim(TaskRecord Sample, bool IsSoon);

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
    public (List<TaskRecord> Tasks, bool IsSlow)? VictimsOn(NodeLoad node, IEnumerable<RoomClaim> claims)
    {
        Reads++;
        if (_reserved.NanoCpus > node.Size.NanoCpus || _reserved.MemoryBytes > node.Size.MemoryBytes || !filters.IsSuitable(node))
            return null;
        // The least important go first, then the smallest, and then those that lose the least work.
        var candidates = turn.State.Tasks.OnNode(node.Node.Id).Where(MayEvict)
            .OrderBy(task => (_evictable[task.Spec], ReservedBy(task).NanoCpus, ReservedBy(task).MemoryBytes))
            .ThenByDescending(task => (task.CreatedAt, task.Slot)).ThenBy(task => task.Id, StringComparer.Ordinal).ToList();
        if (Choose(candidates, [Eventually(node, claims)]) is not { } slow)
            return null;
        // A successor of the service's own task cannot start earlier anyway.
        if (slow.Count == 0 && turn.State.Tasks.OnNode(node.Node.Id).Any(task => task.ServiceId == waiting.ServiceId && IsStopping(task)))
            return (slow, false);
        var quick = Choose(candidates.FindAll(task => StopPeriodOf(task) <= QuickStop), [Eventually(node, claims), Soon(node, claims)]);
        return (quick ?? slow, quick is null);
    }

    /// <summary>The priority of a victim that was found.</summary>
    public int PriorityOf(TaskRecord victim) => _evictable[victim.Spec]!.Value;

    /// <param name="loads">The task must fit into each without the victims. They are changed.</param>
    private List<TaskRecord>? Choose(List<TaskRecord> candidates, NodeLoad[] loads)
    {
        long[] free =
        [
            loads.Min(load => load.FreeCpus),
            loads.Min(load => load.FreeMemory),
            .. Kinds.Select(kind => loads.Min(load => load.FreeOf(kind))),
        ];
        long[] need = [.. AmountsOf(_reserved).Zip(free, (asked, left) => asked - left)];
        if (SmallestCover.Of([.. candidates.Select(task => AmountsOf(ReservedBy(task)))], need) is not { } chosen)
            return null;
        var victims = chosen.ConvertAll(index => candidates[index]);
        foreach (var load in loads)
            victims.ForEach(load.Remove);
        return Array.TrueForAll(loads, filters.HasRoom) ? victims : null;
    }

    private IEnumerable<string> Kinds => _reserved.Generic.Select(asked => asked.DiscreteResourceSpec?.Kind ?? "");

    private static Wire.Resources ReservedBy(TaskRecord task) => task.Spec.Spec.Resources.Reservations;

    private long[] AmountsOf(Wire.Resources reserved) =>
    [
        reserved.NanoCpus,
        reserved.MemoryBytes,
        .. Kinds.Select(kind => reserved.Generic.Sum(one => one.DiscreteResourceSpec?.Kind == kind ? one.DiscreteResourceSpec.Value : 0)),
    ];

    private NodeLoad Eventually(NodeLoad node, IEnumerable<RoomClaim> claims) => Without(node, IsStopping, claims);

    private NodeLoad Soon(NodeLoad node, IEnumerable<RoomClaim> claims) =>
        Without(node, task => IsStopping(task) && TimeLeft(task) <= QuickStop, claims.Where(claim => claim.IsSoon));

    private NodeLoad Without(NodeLoad node, Func<TaskRecord, bool> hasEnded, IEnumerable<RoomClaim> claims)
    {
        var load = new NodeLoad(node.Node) { Role = node.Role };
        foreach (var task in turn.State.Tasks.OnNode(node.Node.Id))
        {
            Reads++;
            if (NodeLoads.Holds(task) && !hasEnded(task))
                load.Add(task);
        }
        foreach (var claim in claims)
            load.Add(claim.Sample, load.ChooseGeneric(ReservedBy(claim.Sample).Generic));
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
        && ServicePriority.Of(turn.State, task) is var priority && priority < filters.OfNode.Priority
        && turn.State.Services.TryGetValue(task.ServiceId, out var service)
        && ServicePriority.Protection(service.Spec, task.Spec.Spec) is null
        && affinity?.Links.Any(link => link.Owner.Id == service.Id || link.Target?.Id == service.Id) != true
            ? priority
            : null;

    /// <summary>A move or an update would take the task's end for a failure. Both watch it only for a short time.</summary>
    private bool IsWatched(Wire.Service service, TaskRecord task) =>
        service.Automation?.Moves.Any(move => move.NewTaskId == task.Id || (move.TaskId == task.Id && move.NewTaskId.Length > 0)) == true
        || (service.IsUpdating() && (task.State < Wire.TaskState.Running
            || turn.Now - task.StatusTime() <= ServiceDefaults.MonitorOf(service.Spec.Update ?? ServiceDefaults.Update)));
}
