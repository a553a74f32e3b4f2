using Skep.Leader.Affinity;
using Skep.Leader.Scheduling;

namespace Skep.Leader.Rebalancing;

/// <param name="From">The name of the node, like <paramref name="To"/>.</param>
public sealed record PlannedMove(TaskRecord Task, string From, string To, string NodeId, string Why);

/// <summary>
/// Finds the moves that make a cluster even. First tasks go where their affinity is better met. Then each service is spread
/// as the scheduler would spread it now. Last, tasks go from the fullest nodes to the emptiest. Every move lowers one of
/// the three measures and never raises an earlier one, so no plan takes another one back.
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
    private readonly TaskDomains _domains;

    private RebalancePlan(ClusterState state, Func<Wire.Service, string, bool> mayGet) => (_domains, _mayGet) = (new(state), mayGet);

    /// <param name="state">A copy, because this looks at every task.</param>
    /// <param name="used">What tasks and nodes use, by their ids, as far as it is known.</param>
    /// <param name="mayMove">Whether a task may move for anything but a required affinity rule; null: all may.</param>
    /// <param name="mayGet">Whether tasks of a service may go to the node with this id; null: to all.</param>
    public static IReadOnlyList<PlannedMove> Of(ClusterState state, IEnumerable<Wire.Service> services, IReadOnlyDictionary<string, Amount> used, Func<TaskRecord, bool>? mayMove = null, Func<Wire.Service, string, bool>? mayGet = null)
    {
        var (plan, filters) = (new RebalancePlan(state, mayGet ?? ((_, _) => true)), new SharedFilters());
        var affinities = AffinityIndex.Of(state);
        foreach (var service in services.Where(service => Movability.Obstacle(state, service) is null).OrderBy(service => service.Spec.Annotations.Name, StringComparer.Ordinal))
        {
            // Tasks keep their old constraints through an update that their nodes satisfy.
            if (state.Tasks.OfService(service.Id).FirstOrDefault(TaskMover.Runs) is not { } sample)
                continue;
            plan._services[service.Id] = new(service, filters.Of(state, sample with { Spec = state.TaskSpecOf(service.Id)! }),
                ServiceAffinity.Of(state, affinities, service, () => plan._domains));
        }
        plan.Weigh(state, used, mayMove ?? (_ => true));
        // The service that has a rule moves, rather than the one that it names.
        foreach (var service in plan._services.Values.OrderBy(service => service.Affinity?.Links.Any(service.Affinity.IsOwn) != true))
            plan.FollowAffinity(service);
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
            if (move is not null)
                CountAsDone(state, task, move);
            if (move is { NewTaskId.Length: > 0 } || !_nodes.TryGetValue(move?.NodeId ?? task.NodeId, out var node))
                continue;
            node.Count(task, 1);
            if (move is not null)
                node.Room.Add(task, []);
            if (!_services.TryGetValue(task.ServiceId, out var service))
                continue;
            service.Count(node, 1);
            if (move is not null || !node.Room.IsReady || !TaskMover.Runs(task))
                continue;
            if (service.Affinity is not null)
                service.Settled.Add(task);
            if (mayMove(task))
                node.Movable.Add(task);
        }
        _emptiestFirst.UnionWith(_nodes.Values.Where(node => node.Room.IsReady && !node.IsBusy));
    }

    private void CountAsDone(ClusterState state, TaskRecord task, Wire.TaskMove move)
    {
        _domains.Count(state.Services[task.ServiceId], task.NodeId, -1);
        if (state.Tasks.Find(move.NewTaskId) is not { } next || !TaskDomains.IsPlaced(next))
            _domains.Count(state.Services[task.ServiceId], move.NodeId, 1);
    }

    private void FollowAffinity(ServiceSpread service)
    {
        if (service.Affinity is not { } affinity)
            return;
        AffinityCost CostOf(TaskRecord task) => affinity.Without([task], () => affinity.CostOn(_nodes[task.NodeId].Room.Node));
        var (misses, moves) = (0, 0);
        foreach (var task in service.Settled.OrderByDescending(task => (CostOf(task).Order, task.Slot)).ToList())
        {
            var (from, cost) = (_nodes[task.NodeId], CostOf(task));
            if (cost == default)
                continue;
            if (misses == MostSearches || moves == RebalanceInputs.MostMoves)
                return;
            var (to, better) = affinity.Without([task], () => _emptiestFirst.Where(node => Takes(node, service))
                .Select(node => (Node: node, Cost: affinity.CostOn(node.Room.Node))).Where(one => one.Cost.Violated == 0)
                .OrderBy(one => (one.Cost.Order, service.InLeafOf(one.Node), service.On(one.Node))).FirstOrDefault());
            var isNeeded = better.Required.IsBelow(cost.Required);
            if (to is null || !(isNeeded || (better.IsBelow(cost) && from.Movable.Contains(task))))
            {
                misses++;
                continue;
            }
            var isForData = better with { Remote = cost.Remote } == cost;
            Move(task, from, to, isForData ? $"{to.Name} is in the site of its data" : $"{to.Name} meets its affinity rules better");
            moves++;
        }
    }

    private void Spread(ServiceSpread service)
    {
        var sources = new PriorityQueue<WeighedNode, (int, double, int)>(service.Nodes.Where(node => service.HasPreferences || service.On(node) > 1).Select(node => (node, FullestFirst(node))));
        if (sources.Count == 0)
            return;
        var leaves = Candidates(service).GroupBy(node => service.GroupOf(node)).Select(leaf => new PriorityQueue<WeighedNode, (int, double, int)>(leaf.Select(node => (node, EmptiestFirst(node))))).ToList();
        while (sources.TryDequeue(out var from, out _))
        {
            var leaf = leaves.Where(leaf => leaf.Count > 0 && service.Gain(from, leaf.Peek()) > 0 && service.Allows(from, leaf.Peek())).MinBy(leaf => service.InLeafOf(leaf.Peek()));
            if (leaf is null || from.Movable.Where(task => task.ServiceId == service.Service.Id).MaxBy(task => task.Slot) is not { } task)
                continue;
            var to = leaf.Dequeue();
            Move(task, from, to, EmptyOr(to, service.Describe(from, to)));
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
        return _emptiestFirst.Where(node => Takes(node, service)).TakeWhile(node => service.HasPreferences || service.Affinity is not null
            || service.On(node) > 0 || free++ < service.Service.Spec.Replicated.Replicas);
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
            Move(task, from, to, EmptyOr(to, $"{from.Describe()}; {to.Describe()}"));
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
            if (to.LoadWith(task) < from.CertainLoad && service.Gain(from, to) >= 0 && Takes(to, service) && service.Allows(from, to))
                return to;
            misses++;
        }
        service.Misses += misses;
        return null;
    }

    private static string EmptyOr(WeighedNode to, string why) => to.Tasks == 0 ? $"{to.Name} was empty" : why;

    private bool Takes(WeighedNode node, ServiceSpread service) => _mayGet(service.Service, node.Room.Node.Id) && service.Filters.Pass(node.Room);

    private void Move(TaskRecord task, WeighedNode from, WeighedNode to, string why)
    {
        _moves.Add(new(task, from.Name, to.Name, to.Room.Node.Id, why));
        if (_services[task.ServiceId] is { Affinity: not null, Service: var linked })
        {
            _domains.Count(linked, from.Room.Node.Id, -1);
            _domains.Count(linked, to.Room.Node.Id, 1);
        }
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
