using Skep.Leader.Orchestration;

namespace Skep.Leader.Updating;

/// <summary>
/// Carries out rolling updates and rollbacks, one at a time per service and slot by slot, and watches whether the new tasks keep running. The rule for the service's
/// mode provides the slots.
/// </summary>
/// <remarks>
/// A new leader needs nothing from here: it finds the update's status and tasks in the state. Delays and monitoring count from the times
/// of those tasks. As in stock Docker, it forgets the failures that the old leader counted. Cost: O(1) per task event, O(tasks of the slot)
/// per slot replaced.
/// </remarks>
public sealed class UpdateSupervisor(RestartSupervisor restarts) : IRule
{
    private readonly Dictionary<string, ServiceUpdate> _updates = [];
    private readonly WorkSet<string> _ready = new();
    private ClusterState _state = new();

    public bool HasWork => _ready.Count > 0;

    public DateTimeOffset? NextDue => _updates.Count == 0 ? null : _updates.Values.Min(update => update.NextDue);

    public void Rebuild(ClusterState state, DateTimeOffset now) => _state = state;

    public void Note(Change change)
    {
        switch (change)
        {
            case TaskChange task when _updates.TryGetValue(task.Either.ServiceId, out var update):
                if (update.Note(task))
                    _ready.Add(task.Either.ServiceId);
                break;
            case ServiceChange { New: null, Old: { } removed }:
                _updates.Remove(removed.Id);
                break;
        }
    }

    public void Run(Turn turn)
    {
        foreach (var (serviceId, update) in _updates)
        {
            if (update.NextDue <= turn.Now)
                _ready.Add(serviceId);
        }
        var batch = new TaskBatch(turn);
        for (var left = _ready.Count; left > 0 && !batch.Exhausted && _ready.TryTake(out var serviceId); left--)
        {
            if (!_updates.TryGetValue(serviceId, out var update))
                continue;
            switch (update.GoOn(batch))
            {
                case UpdateProgress.Ended:
                    _updates.Remove(serviceId);
                    break;
                case UpdateProgress.OutOfBudget:
                    _ready.Add(serviceId);
                    break;
            }
        }
        batch.Flush();
    }

    /// <summary>True if the service is about to be rolled back because this task, and perhaps others, failed. The rollback then replaces it.</summary>
    internal bool IsAboutToRollBack(Wire.Service service, TaskRecord task, DateTimeOffset now) =>
        _updates.TryGetValue(service.Id, out var update) && update.IsAboutToRollBack(_state, service, task, now);

    internal bool IsUpdating(string serviceId) => _updates.ContainsKey(serviceId);

    /// <summary>False if <see cref="Update"/> would pass over every slot that holds just one steady task.</summary>
    internal bool ConcernsSteadyTasks(Wire.Service service) => IsUpdating(service.Id) || IsUnfinished(service)
        || !_state.Tasks.SteadySamples(service.Id).All(new TaskComparison(_state, service).IsCurrent);

    /// <summary>Updates those of the slots that are outdated, as the service's update policy says.</summary>
    /// <param name="slots">The occupied slots of the service, each with its <see cref="RestartSupervisor.UpdatableTasks"/>.</param>
    internal void Update(Wire.Service service, IEnumerable<IReadOnlyList<TaskRecord>> slots)
    {
        // An update to the same spec continues, unless it was requested again.
        if (_updates.TryGetValue(service.Id, out var present) && present.Spec.Equals(service.Spec) && service.UpdateStatus is not null)
            return;
        _updates.Remove(service.Id);
        var state = service.UpdateStatus?.State;
        if (state is Wire.UpdateStatus.Types.UpdateState.Paused or Wire.UpdateStatus.Types.UpdateState.RollbackPaused)
            return;
        var comparison = new TaskComparison(_state, service);
        // A label or another number of replicas changes no task: the update goes on, as it does under a new leader.
        var earlier = present?.LeadsTo(service) == true ? present : null;
        var unfinished = earlier is not null || IsUnfinished(service);
        var began = earlier?.Began ?? (IsUnfinished(service) ? service.UpdateStatus!.StartedAt?.ToDateTimeOffset() : null);
        bool IsDone(IReadOnlyList<TaskRecord> slot) =>
            slot is [{ State: Wire.TaskState.Running, IsWanted: true } task] && task.CreatedAt >= began && !comparison.IsOutdated(task);
        // Slots that have their new task come first, and are waited for and monitored like the others. So an update that is continued
        // never has more slots under way than allowed.
        var all = slots.ToList();
        bool NeedsTask(IReadOnlyList<TaskRecord> slot) => comparison.IsOutdated(slot) || slot.Any(ServiceUpdate.WasLeftToRollback);
        var isNeeded = unfinished || all.Exists(NeedsTask);
        var queue = new Queue<SlotKey>(all
            .Where(slot => NeedsTask(slot) || IsDone(slot) || (unfinished && IsUnderWay(comparison, slot))
                || (isNeeded && RoomShortage.LacksRoom(slot)))
            .OrderByDescending(IsDone)
            .ThenByDescending(slot => IsUnderWay(comparison, slot))
            // A waiting task of the old spec would take the room that the update frees.
            .ThenByDescending(RoomShortage.LacksRoom)
            // An interrupted start-first update has left an extra task in its slot, and the other slots may need that room.
            .ThenByDescending(slot => slot.Count)
            .ThenBy(slot => slot[0].Slot)
            .Select(slot => slot[0].SlotKey));
        if (queue.Count == 0 && !unfinished)
            return;
        var shortage = earlier?.Shortage.Continue() ?? new(RoomShortage.CountIn(service, all, comparison));
        _updates[service.Id] = new ServiceUpdate(service, queue, restarts, began, shortage);
        _ready.Add(service.Id);
    }

    private static bool IsUnfinished(Wire.Service service) =>
        service.UpdateStatus?.State is Wire.UpdateStatus.Types.UpdateState.Updating or Wire.UpdateStatus.Types.UpdateState.RollbackStarted;

    /// <summary>True if the slot has its new task, and that task does not run yet.</summary>
    private static bool IsUnderWay(TaskComparison comparison, IReadOnlyList<TaskRecord> slot) => slot.Any(task =>
        task.DesiredState <= Wire.TaskState.Running && task.State < Wire.TaskState.Running && !comparison.IsOutdated(task));
}
