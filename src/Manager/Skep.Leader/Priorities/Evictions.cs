using System.Globalization;
using Skep.Leader.Automation;
using Skep.Leader.Orchestration;
using Skep.Leader.Rebalancing;

namespace Skep.Leader.Priorities;

/// <summary>Stops tasks for a waiting one, replaces them, and records that in both services.</summary>
internal sealed class Evictions(Turn turn, RestartSupervisor restarts, TaskRecord waiting)
{
    private readonly TaskBatch _batch = new(turn);
    private readonly Dictionary<string, ServiceEdit> _edits = [];

    /// <summary>An eviction is no failure, so the restart policy neither counts nor delays the replacement.</summary>
    public void Evict(TaskRecord victim)
    {
        _batch.SetDesired(victim, Wire.TaskState.Shutdown);
        if (!turn.State.Tasks.InSlot(victim.ServiceId, victim.SlotKey).Any(task => task.IsWanted))
            restarts.CreateReplacement(_batch, victim.ServiceId, victim.SlotKey, TimeSpan.Zero);
        Record(victim, "was evicted", waiting, victim.NodeId).Slot = victim.Slot;
        Record(waiting, "evicted a task", victim, victim.NodeId);
    }

    public void Save()
    {
        _batch.Flush();
        foreach (var edit in _edits.Values)
            edit.Save();
    }

    private Wire.Decision Record(TaskRecord task, string what, TaskRecord other, string nodeId)
    {
        if (!_edits.TryGetValue(task.ServiceId, out var edit))
            _edits[task.ServiceId] = edit = new(turn, turn.State.Services[task.ServiceId]);
        var (own, others) = (ServicePriority.Of(turn.State, task), ServicePriority.Of(turn.State, other));
        var decision = edit.Tell(what, string.Create(CultureInfo.InvariantCulture,
            $"has a {(others > own ? "higher" : "lower")} priority ({others} against {own})"));
        decision.From = Movability.NameOf(turn.State, nodeId);
        decision.Other = turn.State.Services[other.ServiceId].Spec.Annotations.Name;
        return decision;
    }
}
