namespace Skep.Leader.Orchestration;

/// <summary>The remaining work to give a replicated service the right number of slots.</summary>
/// <remarks>It looks for free slots over several turns, so that other requests do not wait for a large service.</remarks>
/// <param name="missing">The number of tasks to create, in the lowest free slots.</param>
/// <param name="spare">The tasks of the slots that the service does not count. Unless a new task reuses its slot, each is removed.</param>
internal sealed class ScalePlan(ulong missing, IReadOnlyList<TaskRecord> spare)
{
    private readonly Queue<TaskRecord> _remove = new(spare.Where(task => task.DesiredState < Wire.TaskState.Remove));
    private readonly HashSet<ulong> _reusable = missing > 0 ? [.. spare.Select(task => task.Slot)] : [];
    private ulong _missing = missing;
    private ulong _nextSlot = 1;

    public bool IsDone => Left == 0;

    /// <summary>The number of tasks to create and to remove.</summary>
    public ulong Left => _missing + (ulong)_remove.Count;

    /// <summary>Continues the plan within the budget. Returns true if it is done.</summary>
    public bool CarryOut(TaskBatch batch, string serviceId)
    {
        // The service may have been removed since the plan was made. Another rule then removes its tasks.
        if (!batch.State.Services.ContainsKey(serviceId))
            return true;
        var isSmall = (_missing > 0 ? _missing : Left) <= SmallServices.MaxTasks;
        for (var read = 0; _missing > 0 && read < SwarmLoop.ReadsPerTurn && !batch.IsExhausted(isSmall); read++)
        {
            var slot = new SlotKey(_nextSlot++, "");
            if (!_reusable.Contains(slot.Slot) && batch.State.Tasks.InSlot(serviceId, slot).Count > 0)
                continue;
            batch.Create(serviceId, slot, Wire.TaskState.Running);
            _missing--;
        }
        while (_missing == 0 && !batch.IsExhausted(isSmall) && _remove.TryDequeue(out var planned))
        {
            // The whole slot goes, because the task may have got a replacement since the plan was made.
            if (!IsReused(planned.Slot))
                batch.SetDesired([.. batch.State.Tasks.InSlot(serviceId, planned.SlotKey)], Wire.TaskState.Remove);
        }
        return IsDone;
    }

    private bool IsReused(ulong slot) => slot > 0 && slot < _nextSlot;
}
