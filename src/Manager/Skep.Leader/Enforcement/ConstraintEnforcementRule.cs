using Skep.Leader.Scheduling;

namespace Skep.Leader.Enforcement;

/// <summary>
/// Rejects a task if its node has changed (labels, role, resources) so that the task could no longer be placed there. Orchestration then replaces it. As in
/// SwarmKit, nodes that are paused or drained are left to their operator.
/// </summary>
public sealed class ConstraintEnforcementRule : IRule
{
    /// <summary>
    /// A new leader checks all nodes, because the former one may have died right after a change. That rarely finds
    /// anything, so it pauses this long after each turn's share, and leaves the CPU to the nodes that reconnect.
    /// </summary>
    private static readonly TimeSpan SweepPause = TimeSpan.FromMilliseconds(200);

    private readonly WorkSet<string> _nodes = new();
    private readonly WorkSet<string> _sweep = new();

    public bool HasWork => _nodes.Count > 0;

    public DateTimeOffset? NextDue { get; private set; }

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var id in state.Nodes.Keys.Order(StringComparer.Ordinal))
            _sweep.Add(id);
        NextDue = now;
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case NodeChange { New: { } node, Old: var old } when old is null || !LooksTheSame(old, node):
                _nodes.Add(node.Id);
                break;
            case ManagerChange manager:
                // The role of a node in constraints depends on whether its host is a manager.
                foreach (var nodeId in new[] { manager.Old?.NodeId, manager.New?.NodeId })
                {
                    if (!string.IsNullOrEmpty(nodeId))
                        _nodes.Add(nodeId);
                }
                break;
        }
    }

    public void Run(Turn turn)
    {
        CheckSome(turn, _nodes);
        if (NextDue <= turn.Now)
        {
            CheckSome(turn, _sweep);
            NextDue = _sweep.Count > 0 ? turn.Now + SweepPause : null;
        }
    }

    private static void CheckSome(Turn turn, WorkSet<string> nodes)
    {
        var read = 0;
        while (!turn.Exhausted && read < SwarmLoop.ReadsPerTurn && nodes.TryTake(out var id))
        {
            read += turn.State.Tasks.OnNode(id).Count;
            if (turn.State.Nodes.TryGetValue(id, out var node) && node.Spec?.Availability == Wire.NodeSpec.Types.Availability.Active)
                Enforce(turn, node);
        }
    }

    private static bool LooksTheSame(Wire.Node old, Wire.Node node) =>
        old.Role == node.Role && old.Status?.Addr == node.Status?.Addr && Equals(old.Spec, node.Spec) && Equals(old.Description, node.Description);

    private static void Enforce(Turn turn, Wire.Node node)
    {
        var role = NodeRoles.Of(turn.State, node);
        var cpus = node.Description?.Resources?.NanoCpus ?? 0;
        var memory = node.Description?.Resources?.MemoryBytes ?? 0;
        var generic = new GenericResources();
        var constraints = new Dictionary<Wire.Placement, IReadOnlyList<Constraint>>(ReferenceEqualityComparer.Instance);
        bool IsInQuestion(TaskRecord task) => task.Spec.Spec.Resources?.Reservations is not null || task.GenericResources.Count > 0
            || !Matches(turn.State, task, node, role, constraints);
        var tasks = turn.State.Tasks.OnNode(node.Id).Where(IsInQuestion).Where(IsActive);
        // The oldest tasks come first, so that the newest must go if the node has become smaller.
        foreach (var task in tasks.OrderBy(t => t.CreatedAt).ThenBy(t => t.Id, StringComparer.Ordinal).ToList())
        {
            var reserved = task.Spec.Spec.Resources?.Reservations;
            if (!Matches(turn.State, task, node, role, constraints)
                || (reserved is not null && (reserved.MemoryBytes > memory || reserved.NanoCpus > cpus))
                || !generic.HasAll(node.Description?.Resources?.Generic ?? [], task.GenericResources))
            {
                Reject(turn, task);
                continue;
            }
            cpus -= reserved?.NanoCpus ?? 0;
            memory -= reserved?.MemoryBytes ?? 0;
            generic.Take(task.GenericResources);
        }
    }

    private static bool IsActive(TaskRecord task) =>
        task.DesiredState is >= Wire.TaskState.Assigned and <= Wire.TaskState.Complete && task.State < Wire.TaskState.Complete;

    private static bool Matches(ClusterState state, TaskRecord task, Wire.Node node, Wire.NodeRole role, Dictionary<Wire.Placement, IReadOnlyList<Constraint>> cache)
    {
        // The service's present constraints count, not the task's own. An update that changes only constraints keeps the tasks whose nodes satisfy them, so these
        // tasks still have the old ones.
        var placement = state.Services.TryGetValue(task.ServiceId, out var service) ? service.Spec.Task?.Placement : task.Spec.Spec.Placement;
        if (placement is null || placement.Constraints.Count == 0 || Replicas.ReplicaTasks.HasData(state, task.Spec.Spec))
            return node.IsTrusted();
        if (!cache.TryGetValue(placement, out var constraints))
            cache[placement] = constraints = Constraint.Of(placement.Constraints);
        return Eligibility.Match(constraints, node, role);
    }

    // Only the observed state changes. The desired state belongs to orchestration, which restarts the task on another node if it may.
    private static void Reject(Turn turn, TaskRecord task)
    {
        var status = task.Status.ToWire();
        status.State = Wire.TaskState.Rejected;
        status.Message = "task rejected by constraint enforcer";
        status.Err = "assigned node no longer meets constraints";
        status.Timestamp = SwarmTime.ToWire(turn.Now);
        turn.Emit(new Mutation { SetTaskStatus = new SetTaskStatus { TaskId = task.Id, Status = status } });
    }
}
