using System.Globalization;
using Skep.Leader.Automation;
using Skep.Leader.Holding;
using Skep.Leader.Orchestration;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Priorities;

/// <summary>Stops tasks for a waiting one, replaces them, and records that in both services.</summary>
internal sealed class Evictions(Turn turn, RestartSupervisor restarts, TaskRecord waiting)
{
    private readonly TaskBatch _batch = new(turn);
    private readonly Dictionary<string, ServiceEdit> _edits = [];

    public void Evict(Victim victim, NodeLoad node)
    {
        var (nodeId, own, other) = (node.Node.Id, EditOf(victim.ServiceId), EditOf(waiting.ServiceId));
        node.ShrinkHold(victim.ServiceId, victim.Amount);
        HeldRooms.Evict(own.Service, nodeId, victim.Amount);
        if (victim.Task is not { } task)
        {
            Record(own, "lost room that it held", other, nodeId);
            Record(other, "took held room", own, nodeId);
            return;
        }
        _batch.SetDesired(task, Wire.TaskState.Shutdown);
        // An eviction is no failure, so the restart policy neither counts nor delays the replacement.
        if (!turn.State.Tasks.InSlot(task.ServiceId, task.SlotKey).Any(inSlot => inSlot.IsWanted))
            restarts.CreateReplacement(_batch, task.ServiceId, task.SlotKey, TimeSpan.Zero);
        Record(own, "was evicted", other, nodeId).Slot = task.Slot;
        Record(other, "evicted a task", own, nodeId);
    }

    public void Save()
    {
        _batch.Flush();
        foreach (var edit in _edits.Values)
            edit.Save();
    }

    private ServiceEdit EditOf(string serviceId) =>
        _edits.TryGetValue(serviceId, out var edit) ? edit : _edits[serviceId] = new(turn, turn.State.Services[serviceId]);

    private Wire.Decision Record(ServiceEdit edit, string what, ServiceEdit other, string nodeId)
    {
        var own = ServicePriority.Of(turn.State, edit.Service.Spec.Annotations);
        var others = ServicePriority.Of(turn.State, other.Service.Spec.Annotations);
        var decision = edit.Tell(what, string.Create(CultureInfo.InvariantCulture,
            $"has a {(others > own ? "higher" : "lower")} priority ({others} against {own})"));
        decision.From = Movability.NameOf(turn.State, nodeId);
        decision.Other = other.Service.Spec.Annotations.Name;
        return decision;
    }
}
