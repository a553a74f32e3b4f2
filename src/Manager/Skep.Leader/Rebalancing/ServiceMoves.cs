using Skep.Leader.Automation;
using Skep.Leader.Orchestration;
using Skep.Wire;

namespace Skep.Leader.Rebalancing;

/// <summary>
/// One look at the moves of a service. A move starts a second task in the slot, and stops the first one when the second has run for the monitoring time of the service's updates. So a move that
/// fails, or is called off, has cost the service nothing.
/// </summary>
internal sealed class ServiceMoves(Turn turn, Service service)
{
    /// <summary>For a service that updates all its tasks at once.</summary>
    private const ulong UsualAtOnce = 10;

    /// <summary>A node that has come back gets no further task while so many start there.</summary>
    private const int StartsPerNode = 4;

    private static readonly TimeSpan UsualStart = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(15);

    private readonly ServiceEdit _edit = new(turn, service);
    private readonly TaskBatch _batch = new(turn);
    private readonly UpdateConfig _config = service.Spec.Update ?? ServiceDefaults.Update;

    private Wire.Automation Notes => _edit.Notes;

    private string? WhyCalledOff => turn.State.Cluster.IsPaused() ? "rebalancing was paused"
        : Notes.MovesVersion != service.SpecVersion.Index || service.IsUpdating() ? "the service was changed"
        : Notes.RebalanceFailure.Length > 0 ? "another move failed"
        : null;

    public void GoOn()
    {
        foreach (var move in Notes.Moves.Where(HasBegun).ToList().Where(TryEnd))
            Notes.Moves.Remove(move);
        var mayBegin = WhyCalledOff is null && Movability.Obstacle(turn.State, service) is null;
        foreach (var move in Notes.Moves.Where(move => !HasBegun(move)).ToList())
        {
            if (!mayBegin || turn.State.Tasks.Find(move.TaskId) is not { } task || !TaskMover.Runs(task) || IsLost(task.NodeId) || IsLost(move.NodeId))
                Notes.Moves.Remove(move);
            else if (IsItsTurn(move))
                Begin(move, task);
        }
        // Most steps wait for a turn with room. Those that cannot are noted by the next look, which finds the tasks as this one left them.
        if (turn.Room > 0 || Notes.Moves.Where(HasBegun).Except(service.Automation.Moves).Any())
            _edit.Save();
    }

    private static bool HasBegun(TaskMove move) => move.NewTaskId.Length > 0;

    private bool IsLost(string nodeId) => NodeStates.CannotRunTasks(turn.State.Nodes.GetValueOrDefault(nodeId));

    private bool IsAlive(TaskRecord task) => task is { IsWanted: true, IsTerminal: false } && !IsLost(task.NodeId);

    private bool IsItsTurn(TaskMove move) => !turn.Exhausted && turn.Now >= SwarmTime.FromLog(Notes.NextMoveAt)
        && (ulong)Notes.Moves.Count(HasBegun) < (_config.Parallelism == 0 ? UsualAtOnce : _config.Parallelism)
        && turn.State.Tasks.OnNode(move.NodeId).Count(task => task is { IsWanted: true, State: < TaskState.Running } && turn.Now - task.CreatedAt < UsualStart) < StartsPerNode;

    /// <summary>The scheduler checks the node once more, as it does for tasks of global services.</summary>
    private void Begin(TaskMove move, TaskRecord task)
    {
        move.NewTaskId = _batch.Create(service.Id, new SlotKey(task.Slot, move.NodeId), TaskState.Running, task.Restarts);
        _batch.Flush();
    }

    private bool TryEnd(TaskMove move)
    {
        if (turn.State.Tasks.Find(move.TaskId) is not { } old || turn.State.Tasks.Find(move.NewTaskId) is not { } task)
            return true;
        // A volume record can appear while a move is under way.
        var held = Scheduling.VolumePin.Of(turn.State, old)?.Records.FirstOrDefault(record => record.NodeId != move.NodeId);
        if (IsAlive(task) && task.State >= TaskState.Assigned && (!IsAlive(old) || (held is null && HasProved(task))))
        {
            Notes.MovedAt[task.Slot] = SwarmTime.ToLog(turn.Now);
            Notes.NextMoveAt = SwarmTime.ToLog(turn.Now + (ServiceDefaults.Positive(_config.Delay) ?? TimeSpan.Zero));
            return End(old, "moved", move.Why);
        }
        if (FailureOf(task) is { } failure)
        {
            (Notes.RebalanceAsked, Notes.RebalanceFailure) = (false, $"its new task on {Movability.NameOf(turn.State, task.NodeId)} failed: {failure}");
            return End(task, "could not be moved", $"{failure}. The service is not rebalanced any further");
        }
        if (held is not null)
            return End(task, "was not moved", $"volume {held.Volume} has its data on {held.Hostname}");
        var why = WhyCalledOff ?? (!IsAlive(old) ? "it has ended" : !IsAlive(task) || task is { State: TaskState.Pending, Status.Err.Length: > 0 }
            ? "the node can no longer run it" : null);
        return why is not null && End(task, "was not moved", why);

        bool End(TaskRecord stopped, string what, string reason)
        {
            // A leader of an older version may have stopped the other one. The last task of a slot is left to its restart policy.
            if (old.IsWanted && task.IsWanted)
                _batch.SetDesired(stopped, TaskState.Shutdown);
            var decision = _edit.Tell(what, reason);
            (decision.Slot, decision.From, decision.To) = (old.Slot, Movability.NameOf(turn.State, old.NodeId), Movability.NameOf(turn.State, move.NodeId));
            return true;
        }
    }

    private bool HasProved(TaskRecord task) => !turn.Exhausted && TaskMover.Runs(task) && turn.Now - task.StatusTime() >= ServiceDefaults.MonitorOf(_config)
        && turn.State.Nodes[task.NodeId].Status.State == NodeStatus.Types.State.Ready;

    private string? FailureOf(TaskRecord task) => task switch
    {
        { IsTerminal: true, Status.Err.Length: > 0 } or { State: TaskState.New, Status.Err.Length: > 0 } => task.Status.Err,
        { IsTerminal: true, IsWanted: true } => "it ended",
        { State: < TaskState.Running } when turn.Now - task.CreatedAt > LongestStart => $"it did not start within {LongestStart.Minutes} minutes",
        _ => null,
    };
}
