using Skep.Leader.Holding;
using Skep.Leader.Orchestration;
using FailureAction = Skep.Wire.UpdateConfig.Types.FailureAction;
using UpdateOrder = Skep.Wire.UpdateConfig.Types.UpdateOrder;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.Leader.Updating;

/// <summary>The state of an update after its turn.</summary>
internal enum UpdateProgress
{
    /// <summary>The update waits for tasks or for a time.</summary>
    Waiting,

    /// <summary>The update can continue in the next turn.</summary>
    OutOfBudget,

    /// <summary>The update was completed, paused or rolled back, or its service is gone.</summary>
    Ended,
}

/// <summary>One rolling update (or rollback) of one service, from the first outdated slot to the end of the monitoring time.</summary>
internal sealed class ServiceUpdate
{
    private readonly string _serviceId;
    private readonly RestartSupervisor _restarts;
    private readonly Wire.UpdateConfig _config;
    private readonly bool _isRollback;
    private readonly LinkedList<SlotKey> _outdated;
    private readonly SlotKey[] _slots;
    private readonly int _total;
    private readonly ulong _parallelism;
    private readonly Dictionary<string, SlotKey> _starting = [];
    private readonly PriorityQueue<SlotKey, DateTimeOffset> _delays = new();
    private readonly Queue<string> _arrived = [];
    private readonly Queue<TaskRecord> _ended = []; // or were told to stop
    private readonly Dictionary<string, DateTimeOffset?> _updatedTasks = [];
    private readonly HashSet<string> _failedTasks = [];
    private bool _hasBegun;
    private DateTimeOffset? _lastArrival;
    private DateTimeOffset? _monitorUntil;

    /// <param name="outdated">The slots to update, in order.</param>
    /// <param name="began">The start of the update that this one continues; null: it begins now.</param>
    public ServiceUpdate(
        Wire.Service service, Queue<SlotKey> outdated, RestartSupervisor restarts, DateTimeOffset? began, RoomShortage shortage)
    {
        _serviceId = service.Id;
        Spec = service.Spec;
        _restarts = restarts;
        _outdated = new(outdated);
        _slots = [.. outdated];
        _total = outdated.Count;
        _isRollback = service.UpdateStatus?.State == UpdateState.RollbackStarted;
        _config = ConfigOf(service);
        _parallelism = _config.Parallelism == 0 ? (ulong)_total : _config.Parallelism;
        Began = began;
        Shortage = shortage;
    }

    /// <summary>When the update began. A change of the service resets the time in its status, but not this one.</summary>
    public DateTimeOffset? Began { get; private set; }

    /// <summary>The spec to which the update leads.</summary>
    public Wire.ServiceSpec Spec { get; }

    public RoomShortage Shortage { get; }

    /// <summary>For how many new tasks the update waits.</summary>
    private int Awaited => _starting.Count - Shortage.Excused;

    private TimeSpan Delay => ServiceDefaults.Positive(_config.Delay) ?? TimeSpan.Zero;

    /// <summary>True if more slots may be updated now. A slot counts until the delay after it has passed.</summary>
    private bool HasFreeWorker => (ulong)(Awaited + _delays.Count) < _parallelism;

    public DateTimeOffset? NextDue => _delays.TryPeek(out _, out var due) ? due : _monitorUntil;

    /// <summary>True if the service still wants the tasks of this update, made in the same way.</summary>
    public bool LeadsTo(Wire.Service service) => Equals(Spec.Task, service.Spec.Task) && _config.Equals(ConfigOf(service));

    /// <summary>See <see cref="UpdateSupervisor.IsAboutToRollBack"/>.</summary>
    public bool IsAboutToRollBack(ClusterState state, Wire.Service service, TaskRecord task, DateTimeOffset now) =>
        _config.FailureAction == FailureAction.Rollback && CanRollBack(service)
        && task.IsTerminal && _updatedTasks.ContainsKey(task.Id)
        && IsTooMany(_ended.Where(ended => IsFailure(state, ended, now)).Select(ended => ended.Id).Union(_failedTasks).Count());

    /// <summary>True if a failed task was not restarted, because its rollback replaces it. That rollback may have ended early.</summary>
    public static bool WasLeftToRollback(TaskRecord task) => task is { IsTerminal: true, DesiredState: Wire.TaskState.Running };

    /// <summary>Notes a change of a task of the service, in O(1). Returns true if the update must handle it.</summary>
    public bool Note(TaskChange change)
    {
        var id = change.Either.Id;
        // A deleted task leaves nothing to wait for.
        if (_starting.ContainsKey(id) && change.New is null or { State: >= Wire.TaskState.Running })
            _arrived.Enqueue(id);
        if (change.New is { } task && (task.IsTerminal || !task.IsWanted) && _updatedTasks.ContainsKey(id))
            _ended.Enqueue(task);
        return (_starting.ContainsKey(id) && Shortage.Note(id, change.New)) || _arrived.Count > 0 || _ended.Count > 0;
    }

    public UpdateProgress GoOn(TaskBatch batch)
    {
        if (!batch.State.Services.TryGetValue(_serviceId, out var service))
            return UpdateProgress.Ended;
        if (_total == 0)
            return Complete(batch, service);
        if (!_hasBegun || service.UpdateStatus is null)
            service = Announce(batch, service);
        Began ??= batch.Now;
        do
        {
            while (!batch.Exhausted && _arrived.TryDequeue(out var id))
                Arrived(batch, id);
            while (_ended.TryDequeue(out var task))
            {
                if (IsMonitored(task, batch.Now) && IsLost(batch.State, task))
                    RepeatSlot(task);
                else if (IsOneFailureTooMany(batch, task))
                    return Fail(batch, service, task);
            }
            while (_delays.TryPeek(out _, out var due) && due <= batch.Now)
                _delays.Dequeue();
            BeginSlots(batch, service);
            Shortage.Check(batch, service);
        }
        while (_arrived.Count > 0 && !batch.Exhausted);
        if (_arrived.Count > 0 || Shortage.HasWork || (_outdated.Count > 0 && HasFreeWorker))
            return UpdateProgress.OutOfBudget;
        return _outdated.Count == 0 ? Finish(batch, service) : UpdateProgress.Waiting;
    }

    /// <summary>Writes the status, and holds the room of the tasks before any of them stops.</summary>
    private Wire.Service Announce(TaskBatch batch, Wire.Service service)
    {
        _hasBegun = true;
        var begun = service.Clone();
        if (_config.Order == UpdateOrder.StopFirst || Shortage.Exists)
            HeldRooms.HoldTasks(batch.State, begun);
        if (begun.UpdateStatus is null)
            return SetStatus(batch, begun, UpdateState.Updating, "update in progress");
        if (!begun.Equals(service))
            batch.Put(begun);
        return begun;
    }

    private void BeginSlots(TaskBatch batch, Wire.Service service)
    {
        if (_outdated.Count == 0 || !HasFreeWorker)
            return;
        var comparison = new TaskComparison(batch.State, service);
        while (!batch.Exhausted && HasFreeWorker && _outdated.First is { Value: var slot })
        {
            _outdated.RemoveFirst();
            Begin(batch, service, comparison, slot);
        }
    }

    /// <summary>Creates a new task in a slot, or continues with one that an earlier update has created there.</summary>
    private void Begin(TaskBatch batch, Wire.Service service, TaskComparison comparison, SlotKey slot)
    {
        var tasks = _restarts.UpdatableTasks(service, batch.State.Tasks.InSlot(_serviceId, slot));
        // The slot was given up since the update began, or its node (of a global service) no longer takes tasks.
        if (tasks.Count == 0 || (slot.NodeId.Length > 0 && NodeStates.CannotRunTasks(batch.State.Nodes.GetValueOrDefault(slot.NodeId))))
            return;
        var startFirst = _config.Order == UpdateOrder.StartFirst;
        var present = tasks.Where(task => task.DesiredState <= Wire.TaskState.Running && !comparison.IsOutdated(task))
            .Where(task => !WasLeftToRollback(task) && !(task.IsTerminal && IsLost(batch.State, task)))
            .MaxBy(task => task.DesiredState);
        var old = tasks.Where(task => task != present).ToList();
        // Start-first keeps one old task until the new one runs. There are more old tasks if an update came before the last one had ended. Each update would add a
        // task to the slot, so the others are stopped at once.
        var kept = startFirst && present is not { State: >= Wire.TaskState.Running } ? old.Where(task => !task.IsTerminal).MaxBy(task => (task.State == Wire.TaskState.Running, task.CreatedAt)) : null;
        batch.SetDesired(old.Where(task => task != kept && task.DesiredState <= Wire.TaskState.Running), Wire.TaskState.Shutdown);
        if (present is null)
        {
            var id = startFirst
                ? batch.Create(_serviceId, slot, Wire.TaskState.Running)
                : _restarts.CreateReplacement(batch, _serviceId, slot, TimeSpan.Zero);
            _starting[id] = slot;
            _updatedTasks[id] = null;
            return;
        }
        if (present.DesiredState < Wire.TaskState.Running)
            _restarts.StartWhenSlotIsFree(batch, present);
        _updatedTasks[present.Id] = null;
        _starting[present.Id] = slot;
        Shortage.Note(present.Id, present);
        if (present.State >= Wire.TaskState.Running)
            _arrived.Enqueue(present.Id);
    }

    /// <summary>Handles a new task that runs or has failed. Its slot is done, and the next one begins after the delay.</summary>
    private void Arrived(TaskBatch batch, string id)
    {
        if (!_starting.Remove(id, out var slot))
            return;
        var task = batch.State.Tasks.Find(id);
        // It may have arrived under an earlier leader, whose clock may be ahead.
        var arrival = task?.StatusTime() is { } time && time < batch.Now ? time : batch.Now;
        _updatedTasks[id] = arrival;
        _lastArrival = _lastArrival > arrival ? _lastArrival : arrival;
        // A task may run although it was told to stop (its node was down and has returned). Such a task replaces no other.
        if (_config.Order == UpdateOrder.StartFirst && task is { State: Wire.TaskState.Running, DesiredState: <= Wire.TaskState.Running })
        {
            batch.SetDesired(
                batch.State.Tasks.InSlot(_serviceId, slot).Where(other => other.Id != id && other.DesiredState <= Wire.TaskState.Running),
                Wire.TaskState.Shutdown);
        }
        if (Delay > TimeSpan.Zero)
            _delays.Enqueue(slot, arrival + Delay);
    }

    private bool IsOneFailureTooMany(TaskBatch batch, TaskRecord task) =>
        _config.FailureAction != FailureAction.Continue && IsFailure(batch.State, task, batch.Now)
        && _failedTasks.Add(task.Id) && IsTooMany(_failedTasks.Count);

    /// <summary>A lost task has not tried the new version, so the update waits for its successor and monitors that.</summary>
    private void RepeatSlot(TaskRecord lost)
    {
        _starting.Remove(lost.Id);
        _updatedTasks.Remove(lost.Id);
        _outdated.AddFirst(lost.SlotKey);
        _monitorUntil = null;
    }

    /// <summary>True if a task that has ended, or was told to stop, has done so with its node or its engine.</summary>
    private static bool IsLost(ClusterState state, TaskRecord task) => task.NodeId.Length > 0
        && (NodeStates.CannotRunTasks(state.Nodes.GetValueOrDefault(task.NodeId))
            || task.CreatedAt < state.Sessions.GetValueOrDefault(task.NodeId)?.EngineStartedAt?.ToDateTimeOffset());

    private bool IsFailure(ClusterState state, TaskRecord task, DateTimeOffset now) =>
        task.IsTerminal && IsMonitored(task, now) && !IsLost(state, task);

    private bool IsMonitored(TaskRecord task, DateTimeOffset now) =>
        _updatedTasks.TryGetValue(task.Id, out var startedAt) && !(startedAt is { } started && now - started > ServiceDefaults.MonitorOf(_config));

    private bool IsTooMany(int failures) => (float)failures / _total > _config.MaxFailureRatio;

    // A rollback is never rolled back.
    private bool CanRollBack(Wire.Service service) => !_isRollback && service.PreviousSpec is not null;

    private static Wire.UpdateConfig ConfigOf(Wire.Service service) =>
        (service.UpdateStatus?.State == UpdateState.RollbackStarted ? service.Spec.Rollback : service.Spec.Update) ?? ServiceDefaults.Update;

    private UpdateProgress Fail(TaskBatch batch, Wire.Service service, TaskRecord task)
    {
        if (_config.FailureAction == FailureAction.Rollback && CanRollBack(service))
        {
            RollBack(batch, service, $"update rolled back due to failure or early termination of task {task.Id}");
        }
        else
        {
            var what = _isRollback && _config.FailureAction == FailureAction.Rollback ? "rollback" : "update";
            SetStatus(batch, service, _isRollback ? UpdateState.RollbackPaused : UpdateState.Paused,
                $"{what} paused due to failure or early termination of task {task.Id}");
        }
        return UpdateProgress.Ended;
    }

    /// <summary>All slots have begun. Waits for the last ones, then for their monitoring time.</summary>
    private UpdateProgress Finish(TaskBatch batch, Wire.Service service)
    {
        if (Awaited > 0 || _delays.Count > 0)
            return UpdateProgress.Waiting;
        if (_monitorUntil is null && _config.Order == UpdateOrder.StartFirst && !OldTasksAreStopped(batch, service))
            return UpdateProgress.Waiting;
        if (_monitorUntil is null)
        {
            var monitor = ServiceDefaults.MonitorOf(_config);
            // The monitoring time must be longer than the delay, so that the last tasks are watched through it.
            _monitorUntil = (_lastArrival + Delay ?? batch.Now) + (Delay >= monitor ? Delay + TimeSpan.FromSeconds(1) : monitor);
        }
        return batch.Now >= _monitorUntil ? Complete(batch, service) : UpdateProgress.Waiting;
    }

    /// <summary>
    /// In start-first order, a slot whose new task failed still has its old one. The update waits for the task that was restarted in place of the new one, because
    /// nothing else would stop the old one.
    /// </summary>
    private bool OldTasksAreStopped(TaskBatch batch, Wire.Service service)
    {
        var comparison = new TaskComparison(batch.State, service);
        foreach (var slot in _slots)
        {
            var active = batch.State.Tasks.InSlot(_serviceId, slot).Where(task => task.DesiredState <= Wire.TaskState.Running).ToList();
            if (active.Count < 2 || active.Where(task => !comparison.IsOutdated(task)).MaxBy(task => task.CreatedAt) is not { } present)
                continue;
            if (present.State == Wire.TaskState.Running)
                batch.SetDesired(active.Where(task => task != present), Wire.TaskState.Shutdown);
            else
                _starting[present.Id] = slot;
        }
        return Awaited == 0;
    }

    private UpdateProgress Complete(TaskBatch batch, Wire.Service service)
    {
        SetStatus(batch, service, _isRollback ? UpdateState.RollbackCompleted : UpdateState.Completed, _isRollback ? "rollback completed" : "update completed");
        return UpdateProgress.Ended;
    }

    private static void RollBack(TaskBatch batch, Wire.Service service, string message)
    {
        service = service.Clone();
        service.Spec = service.PreviousSpec;
        service.SpecVersion = service.PreviousSpecVersion;
        service.PreviousSpec = null;
        service.PreviousSpecVersion = null;
        service.UpdateStatus.State = UpdateState.RollbackStarted;
        service.UpdateStatus.Message = message;
        batch.Put(service);
    }

    private static Wire.Service SetStatus(TaskBatch batch, Wire.Service service, UpdateState state, string message)
    {
        service = service.Clone();
        service.UpdateStatus ??= new Wire.UpdateStatus { StartedAt = SwarmTime.ToWire(batch.Now) };
        service.UpdateStatus.State = state;
        service.UpdateStatus.Message = message;
        if (state is UpdateState.Completed or UpdateState.RollbackCompleted)
            service.UpdateStatus.CompletedAt = SwarmTime.ToWire(batch.Now);
        batch.Put(service);
        return service;
    }
}
