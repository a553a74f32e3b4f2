namespace Skep.Leader.Orchestration;

/// <summary>
/// Replaces ended tasks, as their restart policy says, and starts the replacements. A replacement is created with desired state READY, so that its node can prepare
/// it. It becomes RUNNING when the restart delay is over, its predecessor has stopped, and its node is not preparing it.
/// </summary>
/// <remarks>Cost, with n waiting replacements: O(log n) per restart (a timer) and per predecessor that stops; nothing for any other task.</remarks>
public sealed class RestartSupervisor : IRule
{
    /// <summary>A replacement waits no longer than this for its predecessor to stop, and for its node.</summary>
    public static readonly TimeSpan OldTaskTimeout = TimeSpan.FromMinutes(1);

    private readonly RestartHistory _history = new();
    private readonly Dictionary<string, Wait> _waits = [];
    private readonly Dictionary<string, Wait> _waitsByOldTask = [];
    private readonly PriorityQueue<Wait, DateTimeOffset> _timers = new();
    private readonly Queue<Wait> _stopped = [];
    private readonly Queue<string> _lostNodes = [];

    public bool HasWork => _stopped.Count > 0 || _lostNodes.Count > 0;

    public DateTimeOffset? NextDue
    {
        get
        {
            DropEnded();
            return _timers.TryPeek(out _, out var due) ? due : null;
        }
    }

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _history.Rebuild(state);
        foreach (var task in state.Tasks.Unsteady)
        {
            if (task.DesiredState == Wire.TaskState.Ready && !task.IsTerminal)
                StartLater(task.Id, StoppingTasks(state, task.ServiceId, task.SlotKey), task.CreatedAt, ServiceDefaults.RestartDelayOf(task.Spec.Spec));
        }
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case TaskChange task:
                if (_waitsByOldTask.TryGetValue(task.Either.Id, out var waiting) && (task.New is null || task.New.IsTerminal))
                    OldTaskStopped(waiting, task.Either.Id);
                if (!_waits.TryGetValue(task.Either.Id, out var wait))
                    break;
                if (task.New is null || task.New.DesiredState > Wire.TaskState.Ready)
                    End(wait);
                else if (wait.IsHeld && !IsBeingPrepared(task.New))
                    _stopped.Enqueue(wait);
                break;
            case NodeChange node when (node.New is null || NodeStates.IsDown(node.New)) && _waitsByOldTask.Count > 0:
                _lostNodes.Enqueue((node.New ?? node.Old!).Id);
                break;
            case ServiceChange { New: null } service:
                _history.Forget(service.Old!.Id);
                break;
        }
    }

    public void Run(Turn turn)
    {
        var batch = new TaskBatch(turn);
        while (_lostNodes.TryDequeue(out var nodeId))
        {
            foreach (var task in turn.State.Tasks.OnNode(nodeId))
            {
                if (_waitsByOldTask.TryGetValue(task.Id, out var wait))
                    OldTaskStopped(wait, task.Id);
            }
        }
        while (!batch.Exhausted && _stopped.TryDequeue(out var wait))
        {
            if (turn.Now >= wait.NotBefore)
                Finish(batch, wait);
        }
        while (!batch.Exhausted && _timers.TryPeek(out var wait, out var due) && due <= turn.Now)
        {
            _timers.Dequeue();
            if (wait.OldTasks.Count == 0 || turn.Now >= wait.GiveUp)
                Finish(batch, wait);
            else if (!wait.Ended)
                _timers.Enqueue(wait, wait.GiveUp);
        }
        batch.Flush();
    }

    /// <summary>Shuts a task down, and replaces it if its restart policy allows that.</summary>
    internal void Restart(TaskBatch batch, Wire.Service service, TaskRecord task)
    {
        if (_waits.TryGetValue(task.Id, out var wait))
        {
            // The task failed before it was started (its image may not exist). Its own delay must pass first; otherwise restarts would follow each other without any delay.
            wait.RestartAfterwards = true;
            return;
        }
        batch.SetDesired(task, Wire.TaskState.Shutdown);
        if (!_history.Allows(task) || batch.State.TaskSpecOf(service.Id) is not { } spec)
            return;
        _history.Record(service.Id, task.SlotKey, spec, batch.Now);
        var node = batch.State.Nodes.GetValueOrDefault(task.NodeId);
        // The tasks of a drained node have not failed, so they move without delay.
        var delay = node is not null && NodeStates.IsDrained(node) ? TimeSpan.Zero : ServiceDefaults.RestartDelayOf(task.Spec.Spec);
        CreateReplacement(batch, service.Id, task.SlotKey, delay);
    }

    /// <summary>Whether a task has failed, and its restart policy allows no replacement.</summary>
    internal bool HasFailedForGood(TaskRecord task) =>
        task.State is Wire.TaskState.Failed or Wire.TaskState.Rejected && !_history.Allows(task);

    /// <summary>Creates a task that starts after a delay, and not before the stopping tasks in its slot have stopped (for at most a minute). Returns its id.</summary>
    internal string CreateReplacement(TaskBatch batch, string serviceId, SlotKey slot, TimeSpan delay)
    {
        var stopping = StoppingTasks(batch.State, serviceId, slot);
        var startNow = delay == TimeSpan.Zero && stopping.Count == 0;
        var spec = batch.State.TaskSpecOf(serviceId)!;
        var id = batch.Create(serviceId, slot, startNow ? spec.Goal : Wire.TaskState.Ready, _history.Of(serviceId, slot, spec));
        if (!startNow)
            StartLater(id, stopping, batch.Now, delay);
        return id;
    }

    /// <summary>Starts a task that waits at READY as soon as the stopping tasks in its slot have stopped.</summary>
    internal void StartWhenSlotIsFree(TaskBatch batch, TaskRecord task) =>
        StartLater(task.Id, StoppingTasks(batch.State, task.ServiceId, task.SlotKey), batch.Now, TimeSpan.Zero);

    /// <summary>
    /// The tasks of a slot that an update must handle: those that are meant to run, or else the last one if it ended for good. That one would not be restarted, but
    /// an update replaces it too. Empty if the slot is free.
    /// </summary>
    internal IReadOnlyList<TaskRecord> UpdatableTasks(Wire.Service service, IReadOnlyList<TaskRecord> slot)
    {
        if (slot.Count == 1 && slot[0].DesiredState <= Wire.TaskState.Running)
            return slot;
        var active = slot.Where(task => task.DesiredState <= Wire.TaskState.Running).ToList();
        if (active.Count > 1)
            active.RemoveAll(task => Rebalancing.TaskMover.IsArriving(service, task));
        // After a rollback every task must have the old spec, so a task that ended for good does not count.
        if (active.Count > 0 || slot.Count == 0 || service.UpdateStatus?.State == Wire.UpdateStatus.Types.UpdateState.RollbackStarted)
            return active;
        var newest = slot.MaxBy(TaskTimes.StatusTime)!;
        return newest.DesiredState < Wire.TaskState.Remove && !_history.Allows(newest) ? [newest] : [];
    }

    /// <summary>The tasks of a slot that were told to stop and may still run. An unassigned task runs nowhere, and a task on a node that is down is given up.</summary>
    private static List<string> StoppingTasks(ClusterState state, string serviceId, SlotKey slot)
    {
        var stopping = new List<string>();
        foreach (var task in state.Tasks.InSlot(serviceId, slot))
        {
            if (!task.IsWanted && task.State >= Wire.TaskState.Assigned && !task.IsTerminal
                && state.Nodes.TryGetValue(task.NodeId, out var node) && !NodeStates.IsDown(node)
                && (node.Status?.State == Wire.NodeStatus.Types.State.Ready || !WasGivenUp(state, task)))
                stopping.Add(task.Id);
        }
        return stopping;
    }

    /// <summary>Whether a later task of its slot has run. Waiting for a silent node again would stall each update.</summary>
    private static bool WasGivenUp(ClusterState state, TaskRecord task) => state.Tasks.InSlot(task.ServiceId, task.SlotKey).Any(later =>
        later.CreatedAt > task.CreatedAt && later.State is Wire.TaskState.Running or Wire.TaskState.Complete or Wire.TaskState.Failed);

    private void StartLater(string taskId, List<string> stopping, DateTimeOffset since, TimeSpan delay)
    {
        if (_waits.TryGetValue(taskId, out var present))
            End(present);
        var notBefore = since + delay;
        var giveUp = since + OldTaskTimeout;
        var wait = new Wait(taskId, stopping, notBefore, giveUp > notBefore ? giveUp : notBefore)
        {
            RestartAfterwards = present?.RestartAfterwards == true,
        };
        _waits[taskId] = wait;
        foreach (var old in stopping)
            _waitsByOldTask[old] = wait;
        _timers.Enqueue(wait, notBefore);
    }

    private void OldTaskStopped(Wait wait, string oldTaskId)
    {
        _waitsByOldTask.Remove(oldTaskId);
        wait.OldTasks.Remove(oldTaskId);
        if (wait.OldTasks.Count == 0)
            _stopped.Enqueue(wait);
    }

    private void Finish(TaskBatch batch, Wait wait)
    {
        if (wait.Ended)
            return;
        var task = batch.State.Tasks.Find(wait.TaskId);
        if (task is not null && !wait.RestartAfterwards && IsBeingPrepared(task) && batch.Now < wait.GiveUp)
        {
            wait.IsHeld = true;
            _timers.Enqueue(wait, wait.GiveUp);
            return;
        }
        End(wait);
        if (task is null || task.DesiredState >= Wire.TaskState.Running)
            return;
        if (wait.RestartAfterwards && batch.State.Services.TryGetValue(task.ServiceId, out var service))
            Restart(batch, service, task);
        else
            batch.SetDesired(task, task.Spec.Goal);
    }

    /// <summary>
    /// An engine cancels what it does for a task when the task changes. With the containerd image store it takes its own
    /// cancellation for a failure and rejects the task, which would pause the update.
    /// </summary>
    private static bool IsBeingPrepared(TaskRecord task) =>
        task.State is >= Wire.TaskState.Assigned and < Wire.TaskState.Ready;

    private void End(Wait wait)
    {
        wait.Ended = true;
        _waits.Remove(wait.TaskId);
        foreach (var old in wait.OldTasks)
            _waitsByOldTask.Remove(old);
    }

    private void DropEnded()
    {
        while (_timers.TryPeek(out var wait, out _) && wait.Ended)
            _timers.Dequeue();
    }

    private sealed class Wait(string taskId, List<string> oldTasks, DateTimeOffset notBefore, DateTimeOffset giveUp)
    {
        public string TaskId { get; } = taskId;

        /// <summary>The tasks that have not stopped yet. If there are none, only the time must pass.</summary>
        public List<string> OldTasks { get; } = oldTasks;

        public DateTimeOffset NotBefore { get; } = notBefore;

        public DateTimeOffset GiveUp { get; } = giveUp;

        public bool RestartAfterwards { get; set; }

        /// <summary>Only its node's preparation keeps the task from starting.</summary>
        public bool IsHeld { get; set; }

        public bool Ended { get; set; }
    }
}
