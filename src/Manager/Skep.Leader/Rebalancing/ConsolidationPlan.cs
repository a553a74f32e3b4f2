using System.Globalization;

namespace Skep.Leader.Rebalancing;

/// <summary>
/// Finds the nodes whose tasks all fit on others, so that their machines can go. It begins with all candidates closed to
/// new tasks, and opens the fullest again until the rest can be emptied. So no task moves to a node that goes too.
/// </summary>
public sealed class ConsolidationPlan
{
    /// <summary>A plan tries so many nodes with tasks, the emptiest ones. This bounds its time.</summary>
    private const int MaxNodes = 50;

    private readonly ClusterState _state;
    private readonly PlannedCluster _cluster;
    private readonly int _headroom;
    private readonly HashSet<WeighedNode> _closed = [];
    private readonly Dictionary<WeighedNode, string> _obstacles = [];

    /// <summary>The tasks that must still leave each closed node.</summary>
    private readonly Dictionary<WeighedNode, List<TaskRecord>> _leaving = [];

    /// <summary>A service for each set of requirements.</summary>
    private readonly List<ServiceSpread> _kinds;

    /// <summary>The number of closed nodes that tasks must still leave.</summary>
    private int _loaded;

    private ConsolidationPlan(ClusterState state, IReadOnlyDictionary<string, Amount> used, int headroom)
    {
        (_state, _headroom, _cluster) = (state, headroom, new(state, state.Services.Values, used, _ => true, (_, _) => true));
        _kinds = [.. _cluster.Services.Values.DistinctBy(service => service.Filters.OfNode)];
    }

    public IReadOnlyList<PlannedMove> Moves { get; private set; } = [];

    /// <summary>One for each node of the request that exists, the emptiest first.</summary>
    public IReadOnlyList<ConsolidationRow> Rows { get; private set; } = [];

    public static bool IsEmptying(Wire.Node? node) => node?.Spec is { Availability: Wire.NodeSpec.Types.Availability.Pause } spec
        && spec.Annotations?.Labels.ContainsKey(Docker.DockerLabels.Emptying) == true;

    /// <param name="state">A copy, because this looks at every task.</param>
    /// <param name="used">What tasks and nodes use, by their ids, as far as it is known.</param>
    public static ConsolidationPlan Of(ClusterState state, ConsolidationRequest request, IReadOnlyDictionary<string, Amount> used)
    {
        var plan = new ConsolidationPlan(state, used, request.Headroom);
        var asked = request.NodeIds.ToHashSet();
        // Those that are being emptied already come first, also if they are another group's.
        var nodes = plan._cluster.Nodes.Values.Where(node => asked.Contains(node.Room.Node.Id) || IsEmptying(node.Room.Node))
            .OrderBy(node => (!IsEmptying(node.Room.Node), node.Load, -node.Index)).ToList();
        plan.Empty(nodes);
        plan.Moves = plan._cluster.Moves;
        var moves = plan.Moves.ToLookup(move => move.Task.NodeId, MoveRow.Of);
        plan.Rows =
        [
            .. from node in nodes
               let id = node.Room.Node.Id
               where asked.Contains(id)
               select new ConsolidationRow(id, node.Name, [.. moves[id]], plan._obstacles.GetValueOrDefault(node, "")),
        ];
        return plan;
    }

    private void Empty(List<WeighedNode> emptiestFirst)
    {
        foreach (var node in emptiestFirst)
            Close(node);
        var tried = emptiestFirst.FindAll(_leaving.ContainsKey);
        foreach (var node in tried.AsEnumerable().Reverse())
            TryEmpty(node);
        // Its tasks may fit on a node that was still closed at its turn.
        foreach (var node in tried.Where(node => !_closed.Contains(node)))
        {
            Close(node);
            if (_leaving.ContainsKey(node))
                TryEmpty(node);
        }
    }

    private void Close(WeighedNode node)
    {
        var tasks = _state.Tasks.OnNode(node.Room.Node.Id).Where(MustLeave).OrderBy(task => task.Id, StringComparer.Ordinal).ToList();
        if ((ObstacleOf(node) ?? tasks.Select(ObstacleOf).FirstOrDefault(why => why is not null)) is { } obstacle)
        {
            _obstacles.TryAdd(node, obstacle);
            return;
        }
        _obstacles.Remove(node);
        _closed.Add(node);
        _leaving[node] = tasks;
        _loaded += Math.Sign(tasks.Count);
    }

    private void TryEmpty(WeighedNode node)
    {
        var tasks = _leaving[node];
        // An idle node is somebody's headroom too. Without it, the next small rise would buy a machine again.
        var obstacle = tasks.Select(task => _cluster.Services[task.ServiceId])
            .Concat(_kinds.Where(service => service.Filters.IsSuitable(node.Room))).DistinctBy(service => service.Filters.OfNode)
            .Select(LackOfHeadroom).FirstOrDefault(lack => lack is not null);
        if (obstacle is null && _cluster.MoveAll(node, tasks, $"{node.Name} is underused", OpenNodesFor) is { } stuck)
        {
            var hasRules = _cluster.Services[stuck.ServiceId].Affinity is not null;
            obstacle = $"{NameOf(stuck)} fits on no other node{(hasRules ? " that suits the affinity rules for it" : "")}";
        }
        _leaving.Remove(node);
        _loaded -= Math.Sign(tasks.Count);
        if (obstacle is null)
            return;
        _obstacles[node] = obstacle;
        _closed.Remove(node);
    }

    private IEnumerable<WeighedNode> OpenNodesFor(ServiceSpread service) =>
        _cluster.SuitableFor(service).Where(node => !_closed.Contains(node));

    /// <summary>The headroom is that of all nodes that could run the service, together. One node may be full.</summary>
    private string? LackOfHeadroom(ServiceSpread service)
    {
        var (size, weight) = (default(Amount), default(Amount));
        foreach (var node in OpenNodesFor(service))
            (size, weight) = (size.Plus(node.Size), weight.Plus(node.Weight));
        if (size == default)
            return $"no other node can run {service.Service.Spec.Annotations.Name}";
        foreach (var (node, tasks) in _leaving)
            weight = tasks.Aggregate(weight, (sum, task) => sum.Plus(node.WeightOf(task)));
        var (cpus, memory) = (100 * weight.Cores / size.Cores, 100 * weight.Memory / size.Memory);
        var percent = Math.Ceiling(Math.Max(cpus, memory) - 1e-6);
        return percent <= 100 - _headroom ? null : string.Create(CultureInfo.InvariantCulture,
            $"without it, the other nodes would need {percent}% of their {(cpus > memory ? "CPUs" : "memory")}, "
            + $"and the headroom allows {100 - _headroom}%");
    }

    /// <summary>Tasks of global services end with their node, and those with a move are on their way.</summary>
    private bool MustLeave(TaskRecord task) => task is { IsWanted: true, IsTerminal: false } && (task.Slot > 0 || task.IsAttachment)
        && _state.Services.GetValueOrDefault(task.ServiceId)?.Automation?.Moves.Any(move => move.TaskId == task.Id) != true;

    private string? ObstacleOf(WeighedNode node) =>
        !node.Room.IsReady && !(IsEmptying(node.Room.Node) && node.Room.Node.Status?.State == Wire.NodeStatus.Types.State.Ready)
            ? $"it {node.Room.WhyNotReady().Text}"
        : _cluster.IsTargetOfMove(node) ? "it gets tasks of other nodes"
        : _loaded == MaxNodes ? $"only the {MaxNodes} emptiest nodes are tried at once"
        : null;

    private string? ObstacleOf(TaskRecord task)
    {
        if (!_state.Services.TryGetValue(task.ServiceId, out var service))
            return "a container there is attached to an overlay network";
        if (service.JobStatus is not null)
            return $"the job {service.Spec.Annotations.Name} is running there";
        var why = Movability.Obstacle(_state, service) ?? (service.Automation is { RebalanceFailure.Length: > 0 } notes
            ? $"{notes.RebalanceFailure}. To try again: skep cluster rebalance {service.Spec.Annotations.Name}"
            : !Movability.MayRunTwice(service) ? "it has one replica and updates stop-first. To move it anyway: x-rebalance: true"
            : !TaskMover.Runs(task) || TaskMover.IsArriving(service, task) ? "it is starting"
            : null);
        return why is null ? null : $"{NameOf(task)} cannot move, because {why}";
    }

    private static string NameOf(TaskRecord task) => $"{task.Spec.ServiceAnnotations.Name}.{task.Slot}";
}
