using Skep.Leader.Schedules;
using Skep.Leader.Updating;

namespace Skep.Leader.Orchestration;

/// <summary>Keeps one task in each slot 1..N of every replicated service. Tasks that end or lose their node are replaced.</summary>
/// <remarks>
/// A task event takes O(1) to note and O(tasks of the slot) to handle. A whole service is checked when it changes, or loses a
/// task. That takes O(1) while all its slots are steady, and O(tasks) otherwise, or to scale it down or update it. The result
/// is a plan that is carried out over as many turns as the budget needs.
/// </remarks>
public sealed class ReplicatedServices(RestartSupervisor restarts, UpdateSupervisor updates) : IRule
{
    private readonly WorkSet<string> _services = new();
    private readonly WorkSet<string> _tasks = new();
    private readonly WorkSet<string> _nodes = new();
    private readonly Dictionary<string, ScalePlan> _plans = [];
    private ClusterState _state = new();

    public bool HasWork => _services.Count > 0 || _tasks.Count > 0 || _nodes.Count > 0 || _plans.Count > 0;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _state = state;
        foreach (var service in state.Services.Values)
            NoteService(service);
        foreach (var task in NodeStates.TasksInQuestion(state))
            NoteTask(task);
    }

    public void Note(Change change)
    {
        switch (change)
        {
            // A change of the node notes its tasks, so their progress need not look at the node.
            case TaskChange { Old: { } old, New: { IsTerminal: false } task } when old.NodeId == task.NodeId:
                break;
            case TaskChange { New: { } task }:
                NoteTask(task);
                break;
            case TaskChange { Old: { DesiredState: <= Wire.TaskState.Running } deleted } when _state.Services.TryGetValue(deleted.ServiceId, out var service):
                NoteService(service);
                break;
            case NodeChange { Old: { } node } changed when NodeStates.CannotRunTasks(changed.New):
                _nodes.Add(node.Id);
                break;
            case ServiceChange { New: { } service } changed when ServiceChanges.WantsReconciliation(changed):
                NoteService(service);
                break;
        }
    }

    public void Run(Turn turn)
    {
        var batch = new TaskBatch(turn);
        while (_nodes.TryTake(out var nodeId))
        {
            foreach (var task in turn.State.Tasks.OnNode(nodeId))
                NoteTask(task);
        }
        // Tasks come before services. Replaced tasks are then not seen as free slots when the whole service is checked.
        while (!batch.Exhausted && _tasks.TryTake(out var taskId))
            Replace(batch, taskId);
        batch.Flush();
        while (!batch.IsExhausted(forSmall: _tasks.Count == 0) && _services.TryTake(out var serviceId))
            Reconcile(turn.State, serviceId);
        foreach (var (serviceId, plan) in _plans.OrderBy(plan => plan.Value.Left))
        {
            if (plan.CarryOut(batch, serviceId))
                _plans.Remove(serviceId);
        }
        batch.Flush();
    }

    private void NoteService(Wire.Service service)
    {
        if (service.Spec.Replicated is not null)
            _services.Add(service.Id);
    }

    private void NoteTask(TaskRecord task)
    {
        if (NeedsReplacement(task) && _state.Services.TryGetValue(task.ServiceId, out var service) && service.Spec.Replicated is not null)
            _tasks.Add(task.Id);
    }

    private bool NeedsReplacement(TaskRecord task) => task.DesiredState <= Wire.TaskState.Running
        && (task.IsTerminal || (task.NodeId.Length > 0 && NodeStates.CannotRunTasks(_state.Nodes.GetValueOrDefault(task.NodeId))));

    private void Replace(TaskBatch batch, string taskId)
    {
        if (_state.Tasks.Find(taskId) is { } task && NeedsReplacement(task)
            && _state.Services.TryGetValue(task.ServiceId, out var service) && service.Spec.Replicated is not null && !updates.IsAboutToRollBack(service, task, batch.Now))
            restarts.Restart(batch, service, task);
    }

    private void Reconcile(ClusterState state, string serviceId)
    {
        _plans.Remove(serviceId);
        if (!state.Services.TryGetValue(serviceId, out var service) || service.Spec.Replicated is not { } mode)
            return;
        if (Schedule.StartsOnlyWhenDue(service.Spec))
        {
            var surplus = state.Tasks.OfService(serviceId).Where(task => task.Slot > mode.Replicas);
            _plans[serviceId] = new ScalePlan(missing: 0, [.. surplus]);
            return;
        }
        IEnumerable<IReadOnlyList<TaskRecord>> Occupied(IEnumerable<IReadOnlyList<TaskRecord>> slots) =>
            slots.Select(slot => restarts.UpdatableTasks(service, slot)).Where(tasks => tasks.Count > 0);
        var (steady, others) = state.Tasks.SplitSlots(serviceId);
        var vacant = others.Where(slot => restarts.UpdatableTasks(service, slot).Count == 0).Select(slot => slot[0].SlotKey).ToList();
        var count = (ulong)(steady + others.Count - vacant.Count);
        var all = Occupied(state.Tasks.BySlot(serviceId));
        var updatable = updates.ConcernsSteadyTasks(service) ? all : Occupied(others);
        if (count > mode.Replicas)
        {
            var ordered = Packing.PackingScore.AppliesTo(state, service.Spec.Task)
                ? RemovalOrder.KeepPacked(state, service.Spec.Task, [.. all])
                : RemovalOrder.KeepFirst([.. all]);
            vacant.AddRange(ordered.Skip((int)mode.Replicas).Select(slot => slot[0].SlotKey));
            updatable = ordered.Take((int)mode.Replicas);
        }
        var missing = mode.Replicas - Math.Min(count, mode.Replicas);
        var plan = new ScalePlan(missing, [.. vacant.SelectMany(slot => state.Tasks.InSlot(serviceId, slot))]);
        if (!plan.IsDone)
            _plans[serviceId] = plan;
        updates.Update(service, updatable);
    }
}
