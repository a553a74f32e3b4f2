using Skep.Leader.Schedules;
using Skep.Leader.Scheduling;
using Skep.Leader.Updating;

namespace Skep.Leader.Orchestration;

/// <summary>
/// Keeps one task of every global service on each node that can run it: a node that is not drained, not down, and satisfies the constraints. A paused node keeps its
/// tasks and gets no new ones.
/// </summary>
/// <remarks>
/// Cost: O(tasks of the slot) for a task event, O(global services + tasks on the node) for a node change. A whole service is checked, in O(nodes), only if its spec
/// changed or a task was deleted. If the budget ends during this check, it starts again; the tasks that it has created are in the state.
/// </remarks>
public sealed class GlobalServices(RestartSupervisor restarts, UpdateSupervisor updates) : IRule
{
    private readonly WorkSet<string> _services = new();
    private readonly WorkSet<string> _nodes = new();
    private readonly WorkSet<string> _tasks = new();
    private readonly Dictionary<string, IReadOnlyList<Constraint>> _global = [];
    private ClusterState _state = new();

    public bool HasWork => _services.Count > 0 || _nodes.Count > 0 || _tasks.Count > 0;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _state = state;
        foreach (var service in state.Services.Values)
            NoteService(service);
        foreach (var task in state.Tasks.Unsteady)
            NoteTask(task);
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case TaskChange { New: { } task }:
                NoteTask(task);
                break;
            case TaskChange { Old: { DesiredState: <= Wire.TaskState.Running } deleted } when _global.ContainsKey(deleted.ServiceId):
                _services.Add(deleted.ServiceId);
                break;
            case NodeChange node:
                _nodes.Add((node.New ?? node.Old!).Id);
                break;
            case ServiceChange { New: null, Old: { } removed }:
                _global.Remove(removed.Id);
                break;
            case ServiceChange { New: { } service } changed when ServiceChanges.WantsReconciliation(changed):
                NoteService(service);
                break;
        }
    }

    public void Run(Turn turn)
    {
        var batch = new TaskBatch(turn);
        while (!batch.Exhausted && _tasks.TryTake(out var taskId))
            Replace(batch, taskId);
        batch.Flush();
        // Services come before nodes. Tasks in a rolling update are then known, and not replaced at once.
        while (!batch.Exhausted && _services.TryTake(out var serviceId))
            LookAtService(batch, serviceId);
        batch.Flush();
        while (!batch.Exhausted && _nodes.TryTake(out var nodeId))
            LookAtNode(batch, nodeId);
        batch.Flush();
    }

    private void NoteService(Wire.Service service)
    {
        if (service.Spec.Global is null)
            return;
        _global[service.Id] = Eligibility.ConstraintsOf(service);
        _services.Add(service.Id);
    }

    private void NoteTask(TaskRecord task)
    {
        if (task.DesiredState <= Wire.TaskState.Running && task.IsTerminal && _global.ContainsKey(task.ServiceId))
            _tasks.Add(task.Id);
    }

    private void Replace(TaskBatch batch, string taskId)
    {
        if (_state.Tasks.Find(taskId) is not { DesiredState: <= Wire.TaskState.Running } task || !_global.ContainsKey(task.ServiceId))
            return;
        var node = _state.Nodes.GetValueOrDefault(task.NodeId);
        if (NodeStates.CannotRunTasks(node))
            return;
        if (NodeStates.IsPaused(node!) || !MeetsConstraints(task.ServiceId, node!))
            batch.SetDesired(task, Wire.TaskState.Shutdown);
        else if (!updates.IsAboutToRollBack(_state.Services[task.ServiceId], task, batch.Now))
            restarts.Restart(batch, _state.Services[task.ServiceId], task);
    }

    private void LookAtNode(TaskBatch batch, string nodeId)
    {
        if (!_state.Nodes.TryGetValue(nodeId, out var node))
        {
            // The node is gone for good, so nothing more can be learnt about its tasks.
            foreach (var task in _state.Tasks.OnNode(nodeId).Where(task => _global.ContainsKey(task.ServiceId)))
                batch.Remove(task);
        }
        else if (NodeStates.CannotRunTasks(node))
        {
            batch.SetDesired(_state.Tasks.OnNode(nodeId).Where(task => _global.ContainsKey(task.ServiceId)).ToList(), Wire.TaskState.Shutdown);
        }
        else if (!NodeStates.IsPaused(node))
        {
            foreach (var serviceId in _global.Keys.Where(id => MeetsConstraints(id, node) && !Schedule.StartsOnlyWhenDue(_state.Services[id].Spec)))
                LookAtSlot(batch, _state.Services[serviceId], node);
        }
    }

    /// <summary>
    /// Gives a node that has joined or returned its task, and replaces an outdated one at once. This is not a rolling update: no change of the service asked for it,
    /// and the update status does not show it.
    /// </summary>
    private void LookAtSlot(TaskBatch batch, Wire.Service service, Wire.Node node)
    {
        var slot = new SlotKey(0, node.Id);
        var tasks = restarts.UpdatableTasks(service, _state.Tasks.InSlot(service.Id, slot));
        if (updates.IsUpdating(service.Id) && tasks.Count > 0)
            return;
        var comparison = new TaskComparison(_state, service);
        var upToDate = tasks.FirstOrDefault(task => !comparison.IsOutdated(task));
        batch.SetDesired(tasks.Where(task => task != upToDate).ToList(), Wire.TaskState.Shutdown);
        if (upToDate is null)
            restarts.CreateReplacement(batch, service.Id, slot, TimeSpan.Zero);
    }

    private void LookAtService(TaskBatch batch, string serviceId)
    {
        if (!_state.Services.TryGetValue(serviceId, out var service))
            return;
        var slots = new List<IReadOnlyList<TaskRecord>>();
        var isScheduled = Schedule.StartsOnlyWhenDue(service.Spec);
        var elsewhere = _state.Tasks.SlotsOf(serviceId).ToHashSet();
        foreach (var node in _state.Nodes.Values.Where(node => !NodeStates.CannotRunTasks(node)))
        {
            if (batch.Exhausted)
            {
                _services.Add(serviceId);
                return;
            }
            var slot = new SlotKey(0, node.Id);
            elsewhere.Remove(slot);
            var tasks = restarts.UpdatableTasks(service, _state.Tasks.InSlot(serviceId, slot));
            if (!MeetsConstraints(serviceId, node))
                batch.SetDesired(tasks, Wire.TaskState.Shutdown);
            else if (NodeStates.IsPaused(node) || isScheduled)
                continue;
            else if (tasks.Count == 0)
                restarts.CreateReplacement(batch, serviceId, slot, TimeSpan.Zero);
            else
                slots.Add(tasks);
        }
        foreach (var slot in elsewhere)
            batch.SetDesired(_state.Tasks.InSlot(serviceId, slot), Wire.TaskState.Shutdown);
        updates.Update(service, slots);
    }

    private bool MeetsConstraints(string serviceId, Wire.Node node) =>
        _state.IsNodeFor(_state.Services[serviceId].Spec.Annotations, node) && Eligibility.Match(_global[serviceId], node, NodeRoles.Of(_state, node));
}
