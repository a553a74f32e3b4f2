using Skep.Leader.Affinity;

namespace Skep.Leader.Rebalancing;

/// <param name="From">The name of the node, like <paramref name="To"/>.</param>
public sealed record PlannedMove(TaskRecord Task, string From, string To, string NodeId, string Why);

/// <summary>
/// Finds the moves that make a cluster even. First tasks go where their affinity is better met. Then each service is spread
/// as the scheduler would spread it now. Last, tasks go from the fullest nodes to the emptiest, or with packing, leave whole
/// nodes. Every move lowers one of the three measures and never raises an earlier one, so no plan takes another one back.
/// </summary>
public sealed class RebalancePlan
{
    /// <summary>A service is left alone when all nodes were checked so often in vain for it. This bounds the time of a plan.</summary>
    private const int MostSearches = 20;

    /// <summary>A plan checks so many nodes to pack tasks. The next one has the rest.</summary>
    private const int MostPackingChecks = 2_000_000;

    private readonly PlannedCluster _cluster;

    private RebalancePlan(PlannedCluster cluster) => _cluster = cluster;

    /// <param name="state">A copy, because this looks at every task.</param>
    /// <param name="used">What tasks and nodes use, by their ids, as far as it is known.</param>
    /// <param name="mayMove">Whether a task may move for anything but a required affinity rule; null: all may.</param>
    /// <param name="mayGet">Whether tasks of a service may go to the node with this id; null: to all.</param>
    public static IReadOnlyList<PlannedMove> Of(ClusterState state, IEnumerable<Wire.Service> services, IReadOnlyDictionary<string, Amount> used, Func<TaskRecord, bool>? mayMove = null, Func<Wire.Service, string, bool>? mayGet = null)
    {
        var plan = new RebalancePlan(new(state, services, used, mayMove ?? (_ => true), mayGet ?? ((_, _) => true)));
        var movable = plan._cluster.Services.Values;
        // The service that has a rule moves, rather than the one that it names.
        foreach (var service in movable.OrderBy(service => service.Affinity?.Links.Any(service.Affinity.IsOwn) != true))
            plan.FollowAffinity(service);
        foreach (var service in movable)
            plan.Spread(service);
        if (Wire.AutomationLabels.IsPacking(state.Cluster))
            plan.Pack();
        else
            plan.EvenOut();
        return plan._cluster.Moves;
    }

    private void FollowAffinity(ServiceSpread service)
    {
        if (service.Affinity is not { } affinity)
            return;
        AffinityCost CostOf(TaskRecord task) => affinity.Without([task], () => affinity.CostOn(_cluster.Nodes[task.NodeId].Room.Node));
        var (misses, moves) = (0, 0);
        foreach (var task in service.Settled.OrderByDescending(task => (CostOf(task).Order, task.Slot)).ToList())
        {
            var (from, cost) = (_cluster.Nodes[task.NodeId], CostOf(task));
            if (cost == default)
                continue;
            if (misses == MostSearches || moves == RebalanceInputs.MostMoves)
                return;
            var (to, better) = affinity.Without([task], () => _cluster.Targets.Where(node => _cluster.Takes(node, service))
                .Select(node => (Node: node, Cost: affinity.CostOn(node.Room.Node))).Where(one => one.Cost.Violated == 0)
                .OrderBy(one => (one.Cost.Order, service.InLeafOf(one.Node), service.RankOf(one.Node))).FirstOrDefault());
            var isNeeded = better.Required.IsBelow(cost.Required);
            if (to is null || !(isNeeded || (better.IsBelow(cost) && from.Movable.Contains(task))))
            {
                misses++;
                continue;
            }
            var isForData = better with { Remote = cost.Remote } == cost;
            _cluster.Move(task, from, to,
                isForData ? $"{to.Name} is in the site of its data" : $"{to.Name} meets its affinity rules better");
            moves++;
        }
    }

    private void Spread(ServiceSpread service)
    {
        var sources = new PriorityQueue<WeighedNode, (int, double, int)>(
            service.Nodes.Where(node => service.IsCrowdedOn(node, _cluster.Sites)).Select(node => (node, FullestFirst(node))));
        if (sources.Count == 0)
            return;
        var leaves = Candidates(service).GroupBy(service.GroupOf)
            .Select(leaf => new PriorityQueue<WeighedNode, (int, double, int)>(leaf.Select(node => (node, service.RankOf(node))))).ToList();
        while (sources.TryDequeue(out var from, out _))
        {
            var leaf = leaves.Where(leaf => leaf.Count > 0 && service.Gain(from, leaf.Peek()) > 0 && service.Allows(from, leaf.Peek()))
                .MinBy(leaf => (service.InLeafOf(leaf.Peek()), service.IsPacked ? service.RankOf(leaf.Peek()) : default));
            if (leaf is null || from.Movable.Where(task => task.ServiceId == service.Service.Id).MaxBy(task => task.Slot) is not { } task)
                continue;
            var to = leaf.Dequeue();
            _cluster.Move(task, from, to, service.IsPacked ? service.Describe(from, to) : EmptyOr(to, service.Describe(from, to)));
            sources.Enqueue(from, FullestFirst(from));
            if (_cluster.Takes(to, service))
                leaf.Enqueue(to, service.RankOf(to));
        }

        (int, double, int) FullestFirst(WeighedNode node) => (-service.On(node), -node.Load, node.Index);
    }

    /// <summary>The nodes that take tasks of a service. Without preferences, one free node for each task is enough.</summary>
    private IEnumerable<WeighedNode> Candidates(ServiceSpread service)
    {
        var free = 0UL;
        return _cluster.Targets.Where(node => _cluster.Takes(node, service))
            .TakeWhile(node => service.HasPreferences || service.Affinity is not null || service.IsPacked
            || service.On(node) > 0 || free++ < service.Service.Spec.Replicated.Replicas);
    }

    /// <summary>Takes all reservations off a node or none, the emptiest node first. Moving only some would save nothing.</summary>
    private void Pack()
    {
        var checks = 0L;
        foreach (var from in _cluster.Nodes.Values.OrderBy(node => (node.Load, node.Index)).TakeWhile(_ => checks < MostPackingChecks))
        {
            var tasks = from.Movable.FindAll(task => Packing.PackingScore.Reserves(task.Spec.Spec));
            if (tasks.Count == 0 || tasks.Count != from.Room.ReservingTasks)
                continue;
            _cluster.MoveAll(from, tasks, $"packing frees {from.Name}", service =>
            {
                checks += _cluster.Targets.Count;
                return _cluster.SuitableFor(service).Where(to => to.ReservingTasks > 0 && to != from && service.Gain(from, to) >= 0);
            });
        }
    }

    private void EvenOut()
    {
        var sources = new PriorityQueue<WeighedNode, (double, int)>(_cluster.Nodes.Values.Select(node => (node, (-node.Load, node.Index))));
        while (sources.TryDequeue(out var from, out _))
        {
            // The heaviest first, so that few must move.
            var (task, to) = from.Movable.OrderByDescending(from.LoadWith).ThenBy(task => task.Id, StringComparer.Ordinal).Select(task => (task, To: EmptierFor(task, from))).FirstOrDefault(move => move.To is not null);
            if (to is null)
                continue;
            _cluster.Move(task, from, to, EmptyOr(to, $"{from.Describe()}; {to.Describe()}"));
            sources.Enqueue(from, (-from.Load, from.Index));
        }
    }

    private WeighedNode? EmptierFor(TaskRecord task, WeighedNode from)
    {
        var service = _cluster.Services[task.ServiceId];
        if (service.Misses > MostSearches * _cluster.Nodes.Count)
            return null;
        var misses = 0;
        foreach (var to in _cluster.Targets.TakeWhile(node => node.Load < from.CertainLoad))
        {
            if (to.LoadWith(task) < from.CertainLoad && service.Gain(from, to) >= 0
                && _cluster.Takes(to, service) && service.Allows(from, to))
                return to;
            misses++;
        }
        service.Misses += misses;
        return null;
    }

    private static string EmptyOr(WeighedNode to, string why) => to.Tasks == 0 ? $"{to.Name} was empty" : why;
}
