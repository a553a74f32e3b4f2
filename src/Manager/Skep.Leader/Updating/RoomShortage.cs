using Skep.Docker;
using Skep.Leader.Holding;
using Skep.Leader.Orchestration;
using Skep.Leader.Priorities;

namespace Skep.Leader.Updating;

/// <summary>
/// Lets an update leave as many tasks waiting for room as its service had before. They are counted instead of named,
/// because any waiting task may get the room that another slot has freed.
/// </summary>
/// <param name="allowed">See <see cref="CountIn"/>.</param>
internal sealed class RoomShortage(int allowed)
{
    /// <summary>The new tasks that wait for room, and are alone in their slots.</summary>
    private readonly HashSet<string> _waiting = [];
    private readonly HashSet<string> _unchecked = [];

    public bool Exists => allowed > 0;

    /// <summary>True if <see cref="Check"/> has ended early, because the turn's budget was used up.</summary>
    public bool HasWork { get; private set; }

    /// <summary>For how many of its new tasks the update does not wait.</summary>
    public int Excused => Math.Min(allowed, _waiting.Count);

    public static bool LacksRoom(IReadOnlyList<TaskRecord> slot) => slot.All(WaitsForRoom);

    /// <summary>Counts the slots that wait for room, without those that an unfinished update has emptied.</summary>
    public static int CountIn(Wire.Service service, List<IReadOnlyList<TaskRecord>> slots, TaskComparison comparison)
    {
        var waiting = slots.FindAll(LacksRoom);
        // The held room tells a new leader, or the next update, how many tasks ran before.
        if (service.HoldsRoom())
            return Math.Clamp(slots.Count - (int)service.Automation.HeldRoom.Sum(room => room.Tasks), 0, waiting.Count);
        return service.UpdateStatus is null || waiting.Count == slots.Count ? waiting.Count : waiting.Count(comparison.IsOutdated);
    }

    /// <summary>For an update that takes over from this one's, with the same tasks.</summary>
    public RoomShortage Continue() => new(allowed);

    /// <summary>Notes a new task that has not run yet. Returns true if the update must handle its change.</summary>
    /// <param name="task">Null if it was deleted.</param>
    public bool Note(string id, TaskRecord? task)
    {
        if (allowed == 0)
            return false;
        if (task is not null && WaitsForRoom(task))
            return !_waiting.Contains(id) && _unchecked.Add(id);
        _unchecked.Remove(id);
        return _waiting.Remove(id);
    }

    /// <summary>A service that lacks room has none for the extra task of a start-first update, so the old task stops first.</summary>
    public void Check(TaskBatch batch, Wire.Service service)
    {
        foreach (var task in _unchecked.Select(batch.State.Tasks.Find).OfType<TaskRecord>().ToList().TakeWhile(_ => !batch.Exhausted))
        {
            var old = batch.State.Tasks.InSlot(service.Id, task.SlotKey).Where(other => other.Id != task.Id && other.IsWanted).ToList();
            if (!old.TrueForAll(other => other.State <= Wire.TaskState.Pending || MayStopFirst(batch.State, service, other, task)))
                continue;
            batch.SetDesired(old, Wire.TaskState.Shutdown);
            _unchecked.Remove(task.Id);
            _waiting.Add(task.Id);
        }
        HasWork = batch.Exhausted && _unchecked.Count > 0;
    }

    /// <summary>The new task must fit where the old one runs. Only a negative priority accepts that no task runs meanwhile.</summary>
    private static bool MayStopFirst(ClusterState state, Wire.Service service, TaskRecord old, TaskRecord task) =>
        Reservation.Of(task).Minus(Reservation.Of(old)).IsEmpty
        && (task.Spec.Spec.Placement?.Constraints ?? []).All((old.Spec.Spec.Placement?.Constraints ?? []).Contains)
        && (state.Tasks.CountsOf(service.Id).Serving > 1 || ServicePriority.Of(state, task) < 0);

    private static bool WaitsForRoom(TaskRecord task) =>
        task is { State: Wire.TaskState.Pending, IsWanted: true, Status.Err.Length: > 0 } && TaskErrors.Parse(task.Status.Err).WaitsForRoom;
}
