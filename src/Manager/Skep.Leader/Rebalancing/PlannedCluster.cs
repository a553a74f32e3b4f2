using Skep.Leader.Affinity;
using Skep.Leader.Packing;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Rebalancing;

/// <summary>The nodes and the movable services, as they will be after the moves that are under way and those planned so far.</summary>
internal sealed class PlannedCluster
{
    private readonly List<(PlannedMove Move, TaskRecord Arrived)> _moves = [];
    private readonly Dictionary<NodeDemand, List<WeighedNode>> _suitable = [];
    private readonly Func<Wire.Service, string, bool> _mayGet;
    private readonly TaskDomains _domains;

    /// <inheritdoc cref="RebalancePlan.Of"/>
    public PlannedCluster(
        ClusterState state, IEnumerable<Wire.Service> services, IReadOnlyDictionary<string, Amount> used,
        Func<TaskRecord, bool> mayMove, Func<Wire.Service, string, bool> mayGet)
    {
        (_domains, _mayGet) = (new(state), mayGet);
        var holds = Holding.RoomHold.ByNode(state);
        foreach (var node in state.Nodes.Values.OrderBy(node => node.Id, StringComparer.Ordinal))
            Nodes[node.Id] = new(NodeLoads.LoadOf(state, node, holds[node.Id]), Nodes.Count, used);
        var (filters, affinities) = (new SharedFilters(), AffinityIndex.Of(state));
        var sizes = Nodes.Values.Select(node => node.Room).DistinctBy(node => (node.Size.NanoCpus, node.Size.MemoryBytes)).ToList();
        var movable = services.Where(service => Movability.Obstacle(state, service) is null);
        foreach (var service in movable.OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal))
        {
            // Tasks keep their old constraints through an update that their nodes satisfy.
            if (state.Tasks.OfService(service.Id).FirstOrDefault(TaskMover.Runs) is not { } sample)
                continue;
            Services[service.Id] = new(service, filters.Of(state, sample with { Spec = state.TaskSpecOf(service.Id)! }),
                ServiceAffinity.Of(state, affinities, service, () => _domains),
                PackingScore.AppliesTo(state, service.Spec.Task) ? new(sizes, service.Spec.Task) : null);
        }
        Weigh(state, mayMove);
        Sites = [.. Targets.Select(node => FirstReplicas.SiteOf(node.Room.Node))];
    }

    public Dictionary<string, WeighedNode> Nodes { get; } = [];

    public Dictionary<string, ServiceSpread> Services { get; } = [];

    /// <summary>The nodes that take tasks, the emptiest first.</summary>
    public SortedSet<WeighedNode> Targets { get; } =
        new(Comparer<WeighedNode>.Create((one, other) => (one.Load, one.Index).CompareTo((other.Load, other.Index))));

    /// <summary>Those of the targets.</summary>
    public HashSet<string> Sites { get; }

    public List<PlannedMove> Moves => _moves.ConvertAll(one => one.Move);

    /// <summary>Whether this plan moves a task there.</summary>
    public bool IsTargetOfMove(WeighedNode node) => _moves.Exists(one => one.Move.NodeId == node.Room.Node.Id);

    public bool Takes(WeighedNode node, ServiceSpread service) =>
        _mayGet(service.Service, node.Room.Node.Id) && service.Filters.Pass(node.Room);

    /// <summary>The nodes that would take a service's tasks if they had room.</summary>
    public List<WeighedNode> SuitableFor(ServiceSpread service) => _suitable.TryGetValue(service.Filters.OfNode, out var nodes)
        ? nodes
        : _suitable[service.Filters.OfNode] = [.. Nodes.Values.Where(node => service.Filters.IsSuitable(node.Room))];

    public void Move(TaskRecord task, WeighedNode from, WeighedNode to, string why)
    {
        var arrived = task with { GenericResources = to.Room.ChooseGeneric(task.Spec.Spec.Resources?.Reservations?.Generic ?? []) };
        _moves.Add((new(task, from.Name, to.Name, to.Room.Node.Id, why), arrived));
        from.Movable.RemoveAll(other => other.Id == task.Id);
        to.Room.Add(arrived);
        Count(task, from, -1);
        Count(task, to, 1);
    }

    /// <summary>Moves all of these tasks, each to the node that the scheduler would choose, or moves none.</summary>
    /// <param name="choicesOf">Some of <see cref="SuitableFor"/>.</param>
    /// <returns>A task that found no node; null if all have moved.</returns>
    public TaskRecord? MoveAll(
        WeighedNode from, List<TaskRecord> tasks, string why, Func<ServiceSpread, IEnumerable<WeighedNode>> choicesOf)
    {
        var before = _moves.Count;
        // The largest are the hardest to place.
        foreach (var task in tasks.OrderByDescending(from.LoadWith).ThenBy(task => task.Id, StringComparer.Ordinal).ToList())
        {
            var service = Services[task.ServiceId];
            var to = choicesOf(service)
                .Where(node => service.Filters.HasRoom(node.Room) && !node.IsBusy && node.Bears(task)
                    && _mayGet(service.Service, node.Room.Node.Id) && service.Allows(from, node))
                .MinBy(node => (service.Affinity?.CostOn(node.Room.Node).Order, service.InLeafOf(node), service.RankOf(node)));
            if (to is null)
            {
                Undo(from, before);
                return task;
            }
            Move(task, from, to, why);
        }
        return null;
    }

    private void Undo(WeighedNode from, int kept)
    {
        foreach (var (move, arrived) in _moves.Skip(kept))
        {
            Nodes[move.NodeId].Room.Remove(arrived);
            Count(move.Task, Nodes[move.NodeId], -1);
            Count(move.Task, from, 1);
            from.Movable.Add(move.Task);
        }
        _moves.RemoveRange(kept, _moves.Count - kept);
    }

    private void Count(TaskRecord task, WeighedNode node, int sign)
    {
        var service = Services[task.ServiceId];
        if (service.Affinity is not null)
            _domains.Count(service.Service, node.Room.Node.Id, sign);
        var isTarget = Targets.Remove(node);
        node.Count(task, sign);
        service.Count(node, sign);
        if (isTarget)
            Targets.Add(node);
    }

    private void Weigh(ClusterState state, Func<TaskRecord, bool> mayMove)
    {
        // Moves that are under way count as done.
        var moving = state.Services.Values.Where(service => service.Automation is not null)
            .SelectMany(service => service.Automation.Moves).ToDictionary(move => move.TaskId);
        foreach (var task in state.Tasks.All.Where(task =>
            task is { IsWanted: true, IsTerminal: false, IsAttachment: false, State: >= Wire.TaskState.Assigned, Spec.JobIteration: null }))
        {
            var move = moving.GetValueOrDefault(task.Id);
            if (move is not null)
                CountAsDone(state, task, move);
            if (move is { NewTaskId.Length: > 0 } || !Nodes.TryGetValue(move?.NodeId ?? task.NodeId, out var node))
                continue;
            node.Count(task, 1);
            if (move is not null)
                node.Room.Add(task, []);
            if (!Services.TryGetValue(task.ServiceId, out var service))
                continue;
            service.Count(node, 1);
            if (move is not null || !node.Room.IsReady || !TaskMover.Runs(task))
                continue;
            if (service.Affinity is not null)
                service.Settled.Add(task);
            if (mayMove(task))
                node.Movable.Add(task);
        }
        Targets.UnionWith(Nodes.Values.Where(node => node.Room.IsReady && !node.IsBusy));
    }

    private void CountAsDone(ClusterState state, TaskRecord task, Wire.TaskMove move)
    {
        _domains.Count(state.Services[task.ServiceId], task.NodeId, -1);
        if (state.Tasks.Find(move.NewTaskId) is not { } next || !TaskDomains.IsPlaced(next))
            _domains.Count(state.Services[task.ServiceId], move.NodeId, 1);
    }
}
