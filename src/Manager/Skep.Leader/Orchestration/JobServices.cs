using Skep.Leader.Schedules;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Orchestration;

/// <summary>
/// Runs jobs: each slot of a replicated job, and each node that a global job finds when it starts, has tasks until one of them completes. A task that failed for good
/// leaves its slot unfinished, and the others go on.
/// </summary>
/// <remarks>
/// Cost: O(1) for a task event, O(tasks) when an execution begins and at the start of a term, O(global jobs) for a node that comes or returns.
/// </remarks>
public sealed class JobServices(RestartSupervisor restarts) : IRule
{
    private readonly WorkSet<string> _services = new();
    private readonly WorkSet<string> _tasks = new();
    private readonly WorkSet<string> _nodes = new();

    /// <summary>By service id: the first slot that had no task yet. A job has no entry before the rule has looked at its last execution.</summary>
    private readonly Dictionary<string, ulong> _nextSlots = [];

    private readonly Dictionary<string, IReadOnlyList<Constraint>> _global = [];

    /// <summary>Scheduled jobs whose new run waits until the tasks of the last one have stopped.</summary>
    private readonly HashSet<string> _waiting = [];
    private ClusterState _state = new();

    public bool HasWork => _services.Count > 0 || _tasks.Count > 0 || _nodes.Count > 0;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _state = state;
        foreach (var service in state.Services.Values)
            NoteService(service);
        if (_services.Count == 0)
            return;
        foreach (var task in NodeStates.TasksInQuestion(state))
            NoteTask(task);
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case TaskChange { Either.Spec.JobIteration: null }:
                break;
            case TaskChange task:
                if (task.New is not null)
                    NoteTask(task.New);
                if (_waiting.Contains(task.Either.ServiceId))
                    _services.Add(task.Either.ServiceId);
                break;
            case NodeChange node when _nextSlots.Count > 0:
                _nodes.Add((node.New ?? node.Old!).Id);
                foreach (var id in _waiting)
                    _services.Add(id);
                break;
            case ServiceChange { New: null, Old: { } removed }:
                _nextSlots.Remove(removed.Id);
                _global.Remove(removed.Id);
                _waiting.Remove(removed.Id);
                break;
            case ServiceChange { New: { } service } changed when !Equals(changed.Old?.JobStatus, service.JobStatus):
                NoteService(service);
                break;
        }
    }

    public void Run(Turn turn)
    {
        var batch = new TaskBatch(turn);
        while (!batch.Exhausted && _nodes.TryTake(out var nodeId))
            LookAtNode(batch, nodeId);
        // Replacements are in the state before slots are filled, so that a job never has more tasks than it may.
        while (!batch.Exhausted && _tasks.TryTake(out var taskId))
            Replace(batch, taskId);
        batch.Flush();
        while (!batch.Exhausted && _services.TryTake(out var serviceId))
        {
            if (_state.Services.TryGetValue(serviceId, out var service) && !GoOn(batch, service))
                _services.Add(serviceId);
            // The service may be in the set again, and must find its new tasks in the state.
            batch.Flush();
        }
    }

    private void NoteService(Wire.Service service)
    {
        if (service.Spec.GlobalJob is not null)
            _global[service.Id] = Eligibility.ConstraintsOf(service);
        else if (service.Spec.ReplicatedJob is null)
            return;
        if (Schedule.HasRuns(service.Spec))
            _waiting.Add(service.Id);
        _nextSlots.Remove(service.Id);
        _services.Add(service.Id);
    }

    private void NoteTask(TaskRecord task)
    {
        if (task.Spec.JobIteration is null)
            return;
        if (NeedsReplacement(task))
            _tasks.Add(task.Id);
        if (task.IsTerminal && task.Slot > 0)
            _services.Add(task.ServiceId);
    }

    private bool NeedsReplacement(TaskRecord task) => task.IsWanted && !task.IsDone
        && (task.IsTerminal || (task.NodeId.Length > 0 && NodeStates.CannotRunTasks(_state.Nodes.GetValueOrDefault(task.NodeId))));

    private bool IsOfLastExecution(TaskRecord task) => task.Spec.JobIteration == _state.TaskSpecOf(task.ServiceId)?.JobIteration;

    private void Replace(TaskBatch batch, string taskId)
    {
        if (_state.Tasks.Find(taskId) is not { } task || !NeedsReplacement(task) || !IsOfLastExecution(task))
            return;
        if (task.Slot == 0 && NodeStates.CannotRunTasks(_state.Nodes.GetValueOrDefault(task.NodeId)))
            batch.SetDesired(task, Wire.TaskState.Shutdown);
        else
            restarts.Restart(batch, _state.Services[task.ServiceId], task);
    }

    /// <summary>A node takes its tasks of replicated jobs along when it goes. When it returns, it gets the task of each global job that it has not finished.</summary>
    private void LookAtNode(TaskBatch batch, string nodeId)
    {
        var node = _state.Nodes.GetValueOrDefault(nodeId);
        if (NodeStates.CannotRunTasks(node))
        {
            foreach (var task in _state.Tasks.OnNode(nodeId))
                NoteTask(task);
            return;
        }
        foreach (var serviceId in _global.Keys.Where(id => !_waiting.Contains(id)))
            RunOn(batch, _state.Services[serviceId], node!);
    }

    /// <summary>Creates the tasks that may run now. Returns false if the turn has no room for more.</summary>
    private bool GoOn(TaskBatch batch, Wire.Service service)
    {
        var mayWait = _waiting.Remove(service.Id);
        if (service.Automation is { AwaitsRun: true })
            return true;
        if (!_nextSlots.TryGetValue(service.Id, out var slot))
            _nextSlots[service.Id] = slot = Begin(batch, service);
        if (mayWait && _state.Tasks.OfService(service.Id).Any(task => !IsOfLastExecution(task) && RunTasks.MayRun(_state, task)))
        {
            _waiting.Add(service.Id);
            return true;
        }
        if (service.Spec.ReplicatedJob is { } job)
        {
            var active = (ulong)_state.Tasks.CountsOf(service.Id).WantedComplete;
            for (; slot <= job.TotalCompletions && active < job.MaxConcurrent && !batch.Exhausted; slot++, active++)
                batch.Create(service.Id, new SlotKey(slot, ""), Wire.TaskState.Complete);
        }
        else
        {
            foreach (var node in _state.Nodes.Values.TakeWhile(_ => !batch.Exhausted))
                RunOn(batch, service, node);
        }
        _nextSlots[service.Id] = slot;
        return !batch.Exhausted;
    }

    /// <summary>Removes what earlier executions left running, and tries nothing of them again. Returns the first slot without a task of the last one.</summary>
    private ulong Begin(TaskBatch batch, Wire.Service service)
    {
        var next = 1UL;
        foreach (var task in _state.Tasks.OfService(service.Id).ToList())
        {
            if (IsOfLastExecution(task))
                next = Math.Max(next, task.Slot + 1);
            else if (!task.IsTerminal || task.Slot > (service.Spec.ReplicatedJob?.TotalCompletions ?? 0))
                batch.SetDesired(task, Wire.TaskState.Remove);
            else if (NeedsReplacement(task))
                batch.SetDesired(task, Wire.TaskState.Shutdown);
        }
        return next;
    }

    /// <summary>Gives a node its task of a global job, if it was there when the job started and has not done it.</summary>
    private void RunOn(TaskBatch batch, Wire.Service service, Wire.Node node)
    {
        var isWanted = service.Automation is not { AwaitsRun: true } && !NodeStates.CannotRunTasks(node) && !NodeStates.IsPaused(node) && node.Meta.CreatedAt.ToDateTimeOffset() <= service.JobStatus.LastExecution.ToDateTimeOffset()
            && _state.IsNodeFor(service.Spec.Annotations, node) && Eligibility.Match(_global[service.Id], node, NodeRoles.Of(_state, node));
        if (!isWanted)
            return;
        // A task that was shut down went with its node, even if it failed while it stopped.
        // A wanted task is the last one, whatever the clocks of the leaders that created them said.
        var last = _state.Tasks.InSlot(service.Id, new SlotKey(0, node.Id)).Where(IsOfLastExecution)
            .MaxBy(task => (task.IsWanted, task.CreatedAt));
        if (last is null || !(last.IsWanted || restarts.HasFailedForGood(last)))
            restarts.CreateReplacement(batch, service.Id, new SlotKey(0, node.Id), TimeSpan.Zero);
    }
}
