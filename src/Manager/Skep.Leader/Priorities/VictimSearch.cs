using Skep.Leader.Affinity;
using Skep.Leader.Automation;
using Skep.Leader.Orchestration;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Priorities;

/// <summary>Finds, on one node after another, the fewest tasks that must go so that a waiting task fits.</summary>
/// <param name="affinity">The waiting task's. It never evicts a service that one of its rules concerns.</param>
internal sealed class VictimSearch(Turn turn, TaskRecord waiting, NodeFilters filters, ServiceAffinity? affinity)
{
    /// <summary>A task that overruns its stop period by this much may never end, so its room is not waited for.</summary>
    private static readonly TimeSpan StopMargin = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan DefaultStopPeriod = TimeSpan.FromSeconds(10);

    private readonly Wire.Resources _reserved = waiting.Spec.Spec.Resources.Reservations;
    private readonly Dictionary<TaskSpecRecord, int?> _evictable = [];

    /// <summary>The number of nodes and tasks that were read.</summary>
    public int Reads { get; private set; }

    /// <summary>Whether the task fits once the stopping tasks have ended.</summary>
    /// <param name="claims">A task for each claim on the node's room that comes before this one.</param>
    public bool WillFit(NodeLoad node, IEnumerable<TaskRecord> claims) => filters.Pass(Afterwards(node, claims));

    /// <inheritdoc cref="WillFit"/>
    /// <returns>Empty if it is enough to wait for the stopping tasks; null if no eviction helps.</returns>
    public List<TaskRecord>? VictimsOn(NodeLoad node, IEnumerable<TaskRecord> claims)
    {
        Reads++;
        if (_reserved.NanoCpus > node.Size.NanoCpus || _reserved.MemoryBytes > node.Size.MemoryBytes || !filters.IsSuitable(node))
            return null;
        var load = Afterwards(node, claims);
        // The least important go first, then the smallest, and then those that lose the least work.
        var candidates = turn.State.Tasks.OnNode(node.Node.Id).Where(MayEvict)
            .OrderBy(task => (_evictable[task.Spec], ReservedBy(task).NanoCpus, ReservedBy(task).MemoryBytes))
            .ThenByDescending(task => (task.CreatedAt, task.Slot)).ThenBy(task => task.Id, StringComparer.Ordinal).ToList();
        long[] need = [.. AmountsOf(_reserved).Zip([load.FreeCpus, load.FreeMemory, .. Kinds.Select(load.FreeOf)], (a, b) => a - b)];
        if (SmallestCover.Of([.. candidates.Select(task => AmountsOf(ReservedBy(task)))], need) is not { } chosen)
            return null;
        var victims = chosen.ConvertAll(index => candidates[index]);
        victims.ForEach(load.Remove);
        return filters.HasRoom(load) ? victims : null;
    }

    /// <summary>The priority of a task that <see cref="VictimsOn"/> has returned.</summary>
    public int PriorityOf(TaskRecord victim) => _evictable[victim.Spec]!.Value;

    private IEnumerable<string> Kinds => _reserved.Generic.Select(asked => asked.DiscreteResourceSpec?.Kind ?? "");

    private static Wire.Resources ReservedBy(TaskRecord task) => task.Spec.Spec.Resources.Reservations;

    private long[] AmountsOf(Wire.Resources reserved) =>
    [
        reserved.NanoCpus,
        reserved.MemoryBytes,
        .. Kinds.Select(kind => reserved.Generic.Sum(one => one.DiscreteResourceSpec?.Kind == kind ? one.DiscreteResourceSpec.Value : 0)),
    ];

    private NodeLoad Afterwards(NodeLoad node, IEnumerable<TaskRecord> claims)
    {
        var load = new NodeLoad(node.Node) { Role = node.Role };
        foreach (var task in turn.State.Tasks.OnNode(node.Node.Id))
        {
            Reads++;
            if (NodeLoads.Holds(task) && !IsStopping(task))
                load.Add(task);
        }
        foreach (var claim in claims)
            load.Add(claim, load.ChooseGeneric(ReservedBy(claim).Generic));
        return load;
    }

    private bool IsStopping(TaskRecord task) => !task.IsWanted && turn.Now - task.UpdatedAt
        < StopMargin + (ServiceDefaults.Positive(task.Spec.Spec.Container?.StopGracePeriod) ?? DefaultStopPeriod);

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
