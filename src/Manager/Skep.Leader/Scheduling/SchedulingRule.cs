using Skep.Leader.Affinity;
using Skep.Leader.Holding;
using Skep.Leader.Orchestration;
using Skep.Leader.Packing;
using Skep.Leader.Priorities;

namespace Skep.Leader.Scheduling;

/// <summary>
/// Gives every pending task a node that can run it, or explains why there is none. Filters, preferences and messages are SwarmKit's (manager/scheduler). Tasks of
/// one spec are placed together, so that the nodes are checked once for all of them.
/// </summary>
public sealed partial class SchedulingRule : IIndexingRule
{
    private static readonly TimeSpan RankingLife = TimeSpan.FromSeconds(1);

    /// <summary>Nodes that are checked in one turn: about 50 ms of work, whatever the number of services.</summary>
    private const int NodesPerTurn = 250_000;

    /// <summary>
    /// The shortest time between two different reasons for the same waiting tasks. While hundreds of nodes join or leave, the numbers in the reason change all the
    /// time, and one change for 70,000 waiting tasks is megabytes of log.
    /// </summary>
    private static readonly TimeSpan ExplanationInterval = TimeSpan.FromSeconds(5);

    /// <summary>By then, even a busy leader knows whether the other managers are reachable.</summary>
    private static readonly TimeSpan DoubtTime = TimeSpan.FromSeconds(15);

    /// <summary>Nodes that reconnect report all their tasks again, so each task of the cluster adds this much.</summary>
    private static readonly TimeSpan DoubtTimePerTask = TimeSpan.FromMicroseconds(100);

    private readonly NodeLoads _nodes = new();
    private readonly Dictionary<GroupKey, PendingGroup> _groups = [];
    private readonly PendingQueue _queue = new();
    private readonly WorkSet<string> _preassigned = new();
    private readonly Dictionary<string, HashSet<string>> _refusedByNode = [];
    private readonly HashSet<string> _refusedByRecord = []; // preassigned tasks that a volume record blocks
    private readonly WorkSet<string> _changedNodes = new();
    private readonly WorkSet<string> _stopped = new();
    private readonly AssignmentPlan _plan;
    private readonly SharedFilters _filters = new();
    private readonly NodeOrders _orders;
    private readonly Preemption _preemption;
    private readonly HoldIndex _holds;
    private readonly ReplacedTasks _replaced;
    private readonly HashSet<PendingGroup> _toldTooLittle = []; // groups that wait for a time, or whose explanation is out of date
    private readonly HashSet<PendingGroup> _withVolumes = []; // groups that a volume record can affect
    private readonly HashSet<PendingGroup> _withAffinity = []; // groups that may wait for the tasks of other services
    private AffinityIndex _affinities = new();
    private PriorityIndex _priorities = new();
    private ClusterState _state = new();
    private InheritedTasks _inherited = new([]);
    private bool _placesChanged;
    private bool _recordsChanged;
    private bool _prioritiesChanged;
    private bool _isPlanned; // the present changes were already counted when they were planned
    private ulong _loads;
    private DateTimeOffset? _doubtEnds;

    /// <param name="restarts">Starts the replacements of evicted tasks; null if no such rule runs beside this one.</param>
    public SchedulingRule(RestartSupervisor? restarts = null)
    {
        _orders = new(_nodes);
        _plan = new(_orders.NoteFuller);
        _preemption = new(restarts ?? new(), MoreMayFit);
        _holds = new(_nodes, MoreMayFit);
        _replaced = new(_nodes, MoreMayFit);
    }

    /// <summary>
    /// The Raft id of the manager that led before. It may be dead, and a task on one of its nodes would wait until that
    /// node has reconnected and received all its tasks again. So small services prefer other nodes at first.
    /// </summary>
    public Func<ulong> FormerLeader { get; init; } = () => 0;

    public bool HasWork =>
        _queue.Highest is not null || _preassigned.Count > 0 || _stopped.Count > 0 || _prioritiesChanged
        || _changedNodes.Count > 0 || _inherited.Any
        || (_recordsChanged && _withVolumes.Count + _refusedByRecord.Count > 0) || (_placesChanged && _withAffinity.Count > 0);

    public DateTimeOffset? NextDue
    {
        get
        {
            var due = _preemption.NextDue;
            foreach (var group in _toldTooLittle)
            {
                if (due is null || group.ExplainAgainAt < due)
                    due = group.ExplainAgainAt;
            }
            return due;
        }
    }

    public void Index(ClusterState state)
    {
        _state = state;
        _nodes.Rebuild(state);
    }

    public void Follow(Change change) => _nodes.Follow(_state, change);

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _affinities = AffinityIndex.Of(state);
        _priorities = PriorityIndex.Of(state);
        _holds.Rebuild(state);
        _replaced.Rebuild(state);
        _doubtEnds = FormerLeader() == 0 ? null : now + DoubtTime + (state.Tasks.Count * DoubtTimePerTask);
        _orders.Avoid(_doubtEnds is null ? [] : [.. state.Sessions.Values.Where(IsWithFormerLeader).Select(session => session.NodeId)]);
        _inherited = new(state.Tasks.ListUnassigned());
        ReadInherited();
    }

    private void ReadInherited()
    {
        foreach (var former in _inherited.TakeSome())
        {
            // Note has seen every change since the term began, so it has added the tasks that began to wait.
            if (IsStoppedEarly(former))
                _stopped.Add(former.Id);
            else if (PendingGroup.IsWaiting(former) && _state.Tasks.Find(former.Id) is { } task && PendingGroup.IsWaiting(task))
                Add(task);
        }
    }

    public void Note(Change change)
    {
        if (_isPlanned)
            return;
        var load = _nodes.Follow(_state, change);
        switch (change)
        {
            case TaskChange task: NoteTask(task.Old, task.New, load); break;
            case NodeChange node: NoteNode(node.Old, node.New); break;
            case ManagerChange manager: NoteManager(manager.Old?.NodeId); NoteManager(manager.New?.NodeId); break;
            case ServiceChange service:
                _affinities.Update(service.Old, service.New);
                _prioritiesChanged |= _priorities.Update(service.Old, service.New);
                _placesChanged = true;
                if (_holds.Update(_state, service.Old, service.New))
                    _loads++;
                break;
            case NamespaceChange: _prioritiesChanged = true; break;
            case ReplicaChange:
            case ConfigChange config when VolumePin.IsRecord(config.Old) || VolumePin.IsRecord(config.New):
                _recordsChanged = _placesChanged = true;
                break;
            case ConfigChange config when _holds.Update(_state, config.Old, config.New): _loads++; break;
        }
    }

    public void Run(Turn turn)
    {
        ReadInherited();
        while (!turn.Exhausted && _stopped.TryTake(out var id))
            Stop(turn, id);
        if (_doubtEnds <= turn.Now)
        {
            _doubtEnds = null;
            _orders.Avoid([]);
        }
        _orders.Trim();
        QueueWhatMayFitNow(turn);
        var (filters, nodes, evicted) = (new Dictionary<GroupKey, NodeFilters>(), NodesPerTurn, _preemption.Evicted);
        while (!turn.Exhausted && _preassigned.TryTake(out var id))
            CheckPreassigned(turn, id, filters);
        // After an eviction, lower priorities wait a turn. They might take the room of its replacement, and be evicted next.
        while (_preemption.Evicted == evicted && _queue.Highest is { } level)
        {
            PlaceLevel(turn, level, ref nodes);
            if (!level.IsEmpty)
                break;
        }
        EmitPlan(turn);
    }

    private void PlaceLevel(Turn turn, PendingQueue.Level level, ref int nodes)
    {
        for (var left = level.Small.Count; left > 0 && nodes > 0 && _plan.Count < turn.BudgetOf(small: true); left--)
        {
            var group = level.Small.Dequeue();
            group.IsQueued = false;
            // The group may have grown.
            if (group.IsSmall)
                nodes -= 1 + Place(turn, group, turn.BudgetOf(small: true));
            else
                _queue.Add(group);
        }
        while (nodes > 0 && _plan.Count < turn.Budget && level.Large.TryDequeue(out var group))
        {
            group.IsQueued = false;
            // Other waiting groups are tried in the next turn.
            nodes -= 1 + Place(turn, group, turn.Budget);
        }
    }

    private void NoteTask(TaskRecord? old, TaskRecord? task, LoadChange load)
    {
        switch (load)
        {
            case LoadChange.Fuller when _nodes.Find(task!.NodeId) is { } node:
                _orders.NoteFuller(task.Spec, node);
                _placesChanged = true;
                _loads++;
                break;
            case LoadChange.Freer: MoreMayFit(old!.NodeId); break;
            case LoadChange.LessBacklog: _orders.NoteLessBacklog(); break;
        }
        _replaced.Note(_state, old, task);
        var waited = old is not null && PendingGroup.IsWaiting(old);
        var waits = task is not null && PendingGroup.IsWaiting(task);
        if (waits && !waited)
            Add(task!);
        else if (waited && !waits)
            Leave(old!);
        if (task is not null && IsStoppedEarly(task))
            _stopped.Add(task.Id);
    }

    private void NoteNode(Wire.Node? old, Wire.Node? node)
    {
        _affinities.Update(old, node);
        if (node is null)
        {
            MoreMayFit(old!.Id);
            return;
        }
        // A node's network addresses change all the time, and do not matter to the scheduler.
        if (old is not null && old.Role == node.Role && old.Move == node.Move && Equals(old.Status, node.Status) && Equals(old.Spec, node.Spec) && Equals(old.Description, node.Description))
            return;
        MoreMayFit(node.Id);
    }

    private void NoteManager(string? nodeId)
    {
        if (!string.IsNullOrEmpty(nodeId))
            MoreMayFit(nodeId);
    }

    // A node changed or has more room. Tasks that did not fit may fit now, and every order of the nodes is invalid.
    private void MoreMayFit(string nodeId)
    {
        _changedNodes.Add(nodeId);
        _orders.Clear();
        _loads++;
    }

    private void Add(TaskRecord task)
    {
        if (task.NodeId.Length > 0)
        {
            _preassigned.Add(task.Id);
            return;
        }
        _replaced.NoteSuccessor(_state, task);
        var key = GroupKey.Of(task);
        if (!_groups.TryGetValue(key, out var group))
        {
            _groups[key] = group = new PendingGroup(key, task) { Priority = ServicePriority.Of(_state, task) };
            if (VolumePin.MayApplyTo(task.Spec.Spec))
                _withVolumes.Add(group);
        }
        group.Add(task);
        _queue.Add(group);
    }

    private void Leave(TaskRecord task)
    {
        _preemption.Release(new(null, task.Id));
        _refusedByRecord.Remove(task.Id);
        if (task.NodeId.Length == 0)
            _groups.GetValueOrDefault(GroupKey.Of(task))?.Leave(task.Id);
        else if (_refusedByNode.TryGetValue(task.NodeId, out var refused) && refused.Remove(task.Id) && refused.Count == 0)
            _refusedByNode.Remove(task.NodeId);
    }

    private void QueueWhatMayFitNow(Turn turn)
    {
        var now = turn.Now;
        if (_prioritiesChanged)
            QueueByPriority();
        if (_changedNodes.Count > 0)
            QueueForChangedNodes(turn);
        foreach (var (group, taskId) in _preemption.NextDue <= now ? _preemption.TakeDue(now) : [])
        {
            if (group is null)
                _preassigned.Add(taskId);
            else
                _queue.Add(group);
        }
        foreach (var group in _toldTooLittle)
        {
            if (group.ExplainAgainAt <= now)
                _queue.Add(group);
        }
        if (_recordsChanged)
        {
            foreach (var group in _withVolumes)
            {
                group.Ranking = null;
                _queue.Add(group);
            }
            foreach (var id in _refusedByRecord)
                _preassigned.Add(id);
            _refusedByRecord.Clear();
        }
        if (_placesChanged)
        {
            foreach (var group in _withAffinity)
                _queue.Add(group);
        }
        _recordsChanged = _placesChanged = false;
    }

    /// <summary>Every waiting task may have another place in the queue now, or may be able to evict.</summary>
    private void QueueByPriority()
    {
        _prioritiesChanged = false;
        _preemption.Clear();
        _queue.Clear();
        foreach (var group in _groups.Values)
        {
            (group.IsQueued, group.Ranking, group.Priority) = (false, null, ServicePriority.Of(_state, group.Sample));
            _queue.Add(group);
        }
        foreach (var id in _refusedByNode.Values.SelectMany(tasks => tasks))
            _preassigned.Add(id);
    }

    /// <summary>All other nodes have refused the waiting tasks already, and are checked again only for a new explanation.</summary>
    private void QueueForChangedNodes(Turn turn)
    {
        var changed = new List<NodeLoad>();
        while (_changedNodes.TryTake(out var nodeId))
        {
            if (_nodes.Find(nodeId) is { } node)
                changed.Add(node);
            if (!_refusedByNode.Remove(nodeId, out var tasks))
                continue;
            foreach (var id in tasks)
                _preassigned.Add(id);
        }
        _preemption.NoteChanged(turn, changed);
        var isTooMuchForATurn = (1L + changed.Count) * _groups.Count > SwarmLoop.ReadsPerTurn;
        foreach (var group in _groups.Values.Where(group => !group.IsQueued))
        {
            if (isTooMuchForATurn || _withAffinity.Contains(group) || HasLastResort(group)
                || changed.Exists(_filters.Of(_state, group.Sample).Pass))
                _queue.Add(group);
            else
                _toldTooLittle.Add(group);
        }
    }

    // No engine has this task, so no engine would stop it and report that.
    private static bool IsStoppedEarly(TaskRecord task) => task is { State: <= Wire.TaskState.Pending, DesiredState: Wire.TaskState.Shutdown };

    private static void Stop(Turn turn, string taskId)
    {
        if (turn.State.Tasks.Find(taskId) is not { } task || !IsStoppedEarly(task))
            return;
        turn.Emit(new Mutation
        {
            SetTaskStatus = new SetTaskStatus
            {
                TaskId = taskId,
                Status = new Wire.TaskStatus { State = Wire.TaskState.Shutdown, Message = "shutdown", Timestamp = SwarmTime.ToWire(turn.Now) },
            },
        });
    }

    /// <summary>Plans nodes for tasks of a group until the plan has as many tasks as the limit. Returns the number of nodes checked.</summary>
    /// <param name="lastResort">Null for the first attempt.</param>
    private int Place(Turn turn, PendingGroup group, int limit, LastResort? lastResort = null)
    {
        if (_state.Services.TryGetValue(group.Sample.ServiceId, out var service)
            && _affinities.AwaitsStackUntil(_state, service, turn.Now) is { } until)
        {
            group.ExplainAgainAt = until;
            _toldTooLittle.Add(group);
            _withAffinity.Add(group);
            return 0;
        }
        TaskDomains? domains = null;
        if (ServiceAffinity.Of(_state, _affinities, group.Sample, () => domains = new(_state)) is { } affinity)
            return PlaceByAffinity(turn, group, limit, affinity, lastResort) + domains!.TasksRead;
        _withAffinity.Remove(group);
        var looked = 0;
        var ranking = group.Ranking is { } kept && kept.Loads == _loads && turn.Now - kept.MadeAt < RankingLife ? kept : null;
        var filters = ranking?.Filters ?? _filters.Of(_state, group.Sample, lastResort);
        group.Ranking = null;
        _loads++;
        var replicas = ranking is null ? FirstReplicasOf(group) : null;
        if (ranking is null && filters.OfNode.Pin is null && group.Key.Spec.Spec.Placement is not { Preferences.Count: > 0 })
            looked += PlaceByOrder(turn, group, filters, replicas, limit);
        if (_plan.Count < limit && group.First is not null)
        {
            if (ranking is null)
            {
                var candidates = CandidatesFor(filters.OfNode);
                ranking = new Ranking(new(group.Key.Spec, filters, candidates, turn.Now, replicas), filters, _loads, turn.Now);
                looked += candidates.Count;
            }
            PlaceByTree(group, ranking.Tree, limit);
        }
        if (group.First is null)
        {
            Forget(group);
        }
        else if (_plan.Count < limit)
        {
            looked += Wait(turn, group, limit, filters, affinity: null);
        }
        else
        {
            group.Ranking = ranking is null ? null : ranking with { Loads = _loads };
            _queue.Add(group);
        }
        return looked;
    }

    /// <summary>Places what it can without a check of every node. Returns the number of nodes checked.</summary>
    private int PlaceByOrder(Turn turn, PendingGroup group, NodeFilters filters, FirstReplicas? replicas, int limit)
    {
        var (spec, looked) = (group.Key.Spec, 0);
        var fullest = replicas is null ? null : _orders.Fullest(spec.Spec, filters, ref looked);
        var leastLoaded = replicas is null && group.IsSmall ? _orders.LeastLoaded(filters, ref looked) : null;
        while (_plan.Count < limit && group.First is { } id
            && (fullest?.Take(spec, filters, replicas!, turn.Now) ?? leastLoaded?.Find(spec, filters, turn.Now)) is { } node)
        {
            _plan.Add(id, group.Sample, node);
            group.RemoveFirst();
        }
        fullest?.PutBack();
        leastLoaded?.PutBack();
        return looked;
    }

    /// <returns>Null unless the group is packed.</returns>
    private FirstReplicas? FirstReplicasOf(PendingGroup group) =>
        PackingScore.AppliesTo(_state, group.Key.Spec.Spec) ? FirstReplicas.Of(_state, group.Sample.ServiceId) : null;

    /// <summary>No node can take the group's tasks now. Returns the number of nodes and tasks that were read to make room.</summary>
    private int Wait(Turn turn, PendingGroup group, int limit, NodeFilters filters, ServiceAffinity? affinity)
    {
        limit -= _plan.Count;
        EmitPlan(turn);
        if (filters.OfNode.LastResort is null && HasLastResort(group))
            return Place(turn, group, limit, LastResort.Of(_state, _state.Tasks.Find(group.First!) ?? group.Sample));
        Explain(turn, group, filters);
        if (!MayEvict(group.Sample, filters))
        {
            _preemption.Release(new(group));
            return 0;
        }
        var (reads, hasMore) =
            _preemption.MakeRoom(turn, new(group), group.Sample, group.Count, filters, affinity, CandidatesFor(filters.OfNode));
        if (hasMore)
            _queue.Add(group);
        return reads;
    }

    private bool HasLastResort(PendingGroup group) => _holds.HasLenderFor(_state, group.Sample)
        || (group.Key.Spec.Spec.Placement is { MaxReplicas: > 0 } && _replaced.HasAny);

    private bool MayEvict(TaskRecord task, NodeFilters filters) => filters.OfNode.Priority > _priorities.Lowest
        && NodeFilters.ReservationsOf(task.Spec.Spec) is not null && _state.Services.ContainsKey(task.ServiceId);

    private int PlaceByAffinity(Turn turn, PendingGroup group, int limit, ServiceAffinity affinity, LastResort? lastResort)
    {
        // The rules read the tasks from the state.
        limit -= _plan.Count;
        EmitPlan(turn);
        group.Ranking = null;
        _loads++;
        var filters = new NodeFilters(group.Sample, NodeDemand.Of(_state, group.Sample, lastResort), affinity);
        var placement = new AffinityPlacement(turn, group, affinity, filters, CandidatesFor(filters.OfNode), FirstReplicasOf(group));
        var fits = placement.Run(_plan, limit, NodesPerTurn);
        _placesChanged |= _plan.Count > 0;
        if (group.First is null)
        {
            Forget(group);
        }
        else if (fits)
        {
            _queue.Add(group);
        }
        else
        {
            _withAffinity.Add(group);
            return placement.Looked + Wait(turn, group, limit, filters, affinity);
        }
        return placement.Looked;
    }

    private void Forget(PendingGroup group)
    {
        _groups.Remove(group.Key);
        _withVolumes.Remove(group);
        _withAffinity.Remove(group);
        _toldTooLittle.Remove(group);
        _preemption.Release(new(group));
    }

    private IReadOnlyList<NodeLoad> CandidatesFor(NodeDemand demand)
    {
        if (demand.Pin is not { } pin)
            return _nodes.Of(demand.Owner);
        return _nodes.Find(pin.Record.NodeId) is { } node ? [node] : [];
    }

    private void PlaceByTree(PendingGroup group, SpreadTree tree, int limit)
    {
        string? id = null;
        void Add(NodeLoad node) => _plan.Add(id!, group.Sample, node);
        Action<NodeLoad> add = Add;
        while (_plan.Count < limit && (id = group.First) is not null && tree.TryPlace(add))
            group.RemoveFirst();
    }

    private bool IsWithFormerLeader(HeldSession session) => Nodes.SessionHolder.Of(_state, session)?.RaftId == FormerLeader();

    private void EmitPlan(Turn turn)
    {
        _isPlanned = true;
        _plan.Emit(turn);
        _isPlanned = false;
    }

    private void Explain(Turn turn, PendingGroup group, NodeFilters filters)
    {
        var reasons = filters.OfNode.Pin is { } pin
            ? pin.Explain(_nodes.Find(pin.Record.NodeId), group.Key.Spec.ServiceAnnotations, filters)
            : filters.Explain(_nodes.Of(filters.OfNode.Owner));
        var text = reasons.Length > 0 ? $"{Obstacle.NoNode} ({reasons})" : Obstacle.NoNode;
        var mayRepeat = group.ExplainAgainAt <= turn.Now;
        _toldTooLittle.Remove(group);
        foreach (var task in group.Without(text, turn.State))
        {
            // No explanation is needed if a task of a newer spec is about to replace this one, or if the service is gone.
            if (!ReferenceEquals(turn.State.TaskSpecOf(task.ServiceId), task.Spec))
                continue;
            if (task.Status.Err.Length > 0 && !mayRepeat)
            {
                _toldTooLittle.Add(group);
                continue;
            }
            if (turn.IsExhausted(group.IsSmall))
            {
                _queue.Add(group);
                return;
            }
            turn.Explain(task, text);
        }
        if (mayRepeat)
            group.ExplainAgainAt = turn.Now + ExplanationInterval;
    }
}
