using Skep.Leader.Scheduling;

namespace Skep.Leader.Rebalancing;

/// <param name="From">The name of the node, like <paramref name="To"/>.</param>
public sealed record PlannedMove(TaskRecord Task, string From, string To, string NodeId, string Why);

/// <summary>
/// Finds the moves that make a cluster even. First each service is spread as the scheduler would spread it now. Then tasks go from the fullest nodes to the emptiest, where that spreads
/// no service worse. Every move lowers one of the two measures and never raises the first, so no plan takes another one back.
/// </summary>
public sealed class RebalancePlan
{
    /// <summary>A service is left alone when all nodes were checked so often in vain for it. This bounds the time of a plan.</summary>
    private const int MostSearches = 20;

    private readonly Dictionary<string, WeighedNode> _nodes = [];
    private readonly Dictionary<string, ServiceSpread> _services = [];
    private readonly SortedSet<WeighedNode> _emptiestFirst = new(Comparer<WeighedNode>.Create((one, other) => (one.Load, one.Index).CompareTo((other.Load, other.Index))));
    private readonly List<PlannedMove> _moves = [];
    private readonly Func<Wire.Service, string, bool> _mayGet;

    private RebalancePlan(Func<Wire.Service, string, bool> mayGet) => _mayGet = mayGet;

    /// <param name="state">A copy, because this looks at every task.</param>
    /// <param name="used">What tasks and nodes use, by their ids, as far as it is known.</param>
    /// <param name="mayMove">Whether a task may move; null: all may.</param>
    /// <param name="mayGet">Whether tasks of a service may go to the node with this id; null: to all.</param>
    public static IReadOnlyList<PlannedMove> Of(ClusterState state, IEnumerable<Wire.Service> services, IReadOnlyDictionary<string, Amount> used, Func<TaskRecord, bool>? mayMove = null, Func<Wire.Service, string, bool>? mayGet = null)
    {
        var (plan, filters) = (new RebalancePlan(mayGet ?? ((_, _) => true)), new SharedFilters());
        foreach (var service in services.Where(service => Movability.Obstacle(state, service) is null).OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal))
        {
            // Tasks keep their old constraints through an update that their nodes satisfy.
            if (state.Tasks.OfService(service.Id).FirstOrDefault(TaskMover.Runs) is { } sample)
                plan._services[service.Id] = new(service, filters.Of(state, sample with { Spec = state.TaskSpecOf(service.Id)! }));
        }
        plan.Weigh(state, used, mayMove ?? (_ => true));
        foreach (var service in plan._services.Values)
            plan.Spread(service);
        plan.EvenOut();
        return plan._moves;
    }

    private void Weigh(ClusterState state, IReadOnlyDictionary<string, Amount> used, Func<TaskRecord, bool> mayMove)
    {
        foreach (var node in state.Nodes.Values.OrderBy(node => node.Id, StringComparer.Ordinal))
            _nodes[node.Id] = new(NodeLoads.LoadOf(state, node), _nodes.Count, used);
        // Moves that are under way count as done.
        var moving = state.Services.Values.Where(service => service.Automation is not null).SelectMany(service => service.Automation.Moves).ToDictionary(move => move.TaskId);
        foreach (var task in state.Tasks.All.Where(task => task is { IsWanted: true, IsTerminal: false, IsAttachment: false, State: >= Wire.TaskState.Assigned, Spec.JobIteration: null }))
        {
            var move = moving.GetValueOrDefault(task.Id);
            if (move is { NewTaskId.Length: > 0 } || !_nodes.TryGetValue(move?.NodeId ?? task.NodeId, out var node))
                continue;
            node.Count(task, 1);
            if (move is not null)
                node.Room.Add(task, []);
            if (!_services.TryGetValue(task.ServiceId, out var service))
                continue;
            service.Count(node, 1);
            if (move is null && node.Room.IsReady && TaskMover.Runs(task) && mayMove(task))
                node.Movable.Add(task);
        }
        _emptiestFirst.UnionWith(_nodes.Values.Where(node => node.Room.IsReady && !node.IsBusy));
    }

    private void Spread(ServiceSpread service)
    {
        var sources = new PriorityQueue<WeighedNode, (int, double, int)>(service.Nodes.Where(node => service.HasPreferences || service.On(node) > 1).Select(node => (node, FullestFirst(node))));
        if (sources.Count == 0)
            return;
        var leaves = Candidates(service).GroupBy(service.LeafOf).Select(leaf => new PriorityQueue<WeighedNode, (int, double, int)>(leaf.Select(node => (node, EmptiestFirst(node))))).ToList();
        while (sources.TryDequeue(out var from, out _))
        {
            var leaf = leaves.Where(leaf => leaf.Count > 0 && service.Gain(from, leaf.Peek()) > 0).MinBy(leaf => service.InLeafOf(leaf.Peek()));
            if (leaf is null || from.Movable.Where(task => task.ServiceId == service.Service.Id).MaxBy(task => task.Slot) is not { } task)
                continue;
            var to = leaf.Dequeue();
            Move(task, from, to, service.Describe(from, to));
            sources.Enqueue(from, FullestFirst(from));
            if (Takes(to, service))
                leaf.Enqueue(to, EmptiestFirst(to));
        }

        (int, double, int) FullestFirst(WeighedNode node) => (-service.On(node), -node.Load, node.Index);
        (int, double, int) EmptiestFirst(WeighedNode node) => (service.On(node), node.Load, node.Index);
    }

    /// <summary>The nodes that take tasks of a service. Without preferences, one free node for each task is enough.</summary>
    private IEnumerable<WeighedNode> Candidates(ServiceSpread service)
    {
        var free = 0UL;
        return _emptiestFirst.Where(node => Takes(node, service)).TakeWhile(node => service.HasPreferences || service.On(node) > 0 || free++ < service.Service.Spec.Replicated.Replicas);
    }

    private void EvenOut()
    {
        var sources = new PriorityQueue<WeighedNode, (double, int)>(_nodes.Values.Select(node => (node, (-node.Load, node.Index))));
        while (sources.TryDequeue(out var from, out _))
        {
            // The heaviest first, so that few must move.
            var (task, to) = from.Movable.OrderByDescending(from.LoadWith).ThenBy(task => task.Id, StringComparer.Ordinal).Select(task => (task, To: EmptierFor(task, from))).FirstOrDefault(move => move.To is not null);
            if (to is null)
                continue;
            Move(task, from, to, $"{from.Describe()}; {to.Describe()}");
            sources.Enqueue(from, (-from.Load, from.Index));
        }
    }

    private WeighedNode? EmptierFor(TaskRecord task, WeighedNode from)
    {
        var service = _services[task.ServiceId];
        if (service.Misses > MostSearches * _nodes.Count)
            return null;
        var misses = 0;
        foreach (var to in _emptiestFirst.TakeWhile(node => node.Load < from.CertainLoad))
        {
            if (to.LoadWith(task) < from.CertainLoad && service.Gain(from, to) >= 0 && Takes(to, service))
                return to;
            misses++;
        }
        service.Misses += misses;
        return null;
    }

    private bool Takes(WeighedNode node, ServiceSpread service) => _mayGet(service.Service, node.Room.Node.Id) && service.Filters.Pass(node.Room);

    private void Move(TaskRecord task, WeighedNode from, WeighedNode to, string why)
    {
        _moves.Add(new(task, from.Name, to.Name, to.Room.Node.Id, to.Tasks == 0 ? $"{to.Name} was empty" : why));
        from.Movable.RemoveAll(other => other.Id == task.Id);
        to.Room.Add(task, to.Room.ChooseGeneric(task.Spec.Spec.Resources?.Reservations?.Generic ?? []));
        Count(from, -1);
        Count(to, 1);

        void Count(WeighedNode node, int sign)
        {
            var isTarget = _emptiestFirst.Remove(node);
            node.Count(task, sign);
            _services[task.ServiceId].Count(node, sign);
            if (isTarget)
                _emptiestFirst.Add(node);
        }
    }
}
