using Move = Skep.Wire.Node.Types.Move;

namespace Skep.Leader.Namespaces;

/// <summary>Brings each node into the namespace that its label names: its tasks leave it, its engine gives up the former routing mesh, and it gets the new owner with the other one.</summary>
/// <remarks>A node that is down moves when its tasks are known to have ended. An engine cannot give up a mesh that a container still uses.</remarks>
public sealed class NodeMoveRule : IRule
{
    /// <summary>
    /// What an engine gets for each step, of which it reports none. The last one keeps tasks away: the host's rules for the former ports stay, so the new mesh must get the former one's
    /// address on docker_gwbridge before a container does.
    /// </summary>
    private static readonly TimeSpan MeshTime = TimeSpan.FromSeconds(4);

    private readonly WorkSet<string> _nodes = new();
    private readonly HashSet<string> _draining = [];
    private readonly Dictionary<string, DateTimeOffset> _waits = [];
    private ClusterState _state = new();

    public bool HasWork => _nodes.Count > 0;

    public DateTimeOffset? NextDue => _waits.Count == 0 ? null : _waits.Values.Min();

    /// <summary>The namespace that a node is to belong to. A label that names none with nodes of its own means nothing.</summary>
    public static string GoalOf(ClusterState state, Wire.NodeSpec? node) =>
        node?.Annotations?.Labels.GetValueOrDefault(Wire.FullName.Label) is { } name && state.Namespaces.GetValueOrDefault(name) is { Spec.OwnNodes: true } ? name : "";

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _state = state;
        NoteAll();
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case TaskChange task when _draining.Count > 0 && task.New is not { IsTerminal: false } && _draining.Contains(task.Either.NodeId): _nodes.Add(task.Either.NodeId); break;
            case NodeChange node when IsOnItsWay(node.Either): _nodes.Add(node.Either.Id); break;
            case NamespaceChange: NoteAll(); break;
        }
    }

    public void Run(Turn turn)
    {
        foreach (var (id, due) in _waits)
        {
            if (due <= turn.Now)
                _nodes.Add(id);
        }
        while (!turn.Exhausted && _nodes.TryTake(out var id))
        {
            _draining.Remove(id);
            if (_state.Nodes.TryGetValue(id, out var node))
                GoOn(turn, node);
            else
                _waits.Remove(id);
        }
    }

    private bool IsOnItsWay(Wire.Node node) => node.Move != Move.Settled || node.Owner != GoalOf(_state, node.Spec);

    private void NoteAll()
    {
        foreach (var id in _state.Nodes.Values.Where(IsOnItsWay).Select(node => node.Id).Order(StringComparer.Ordinal))
            _nodes.Add(id);
    }

    private void GoOn(Turn turn, Wire.Node node)
    {
        var goal = GoalOf(_state, node.Spec);
        switch (node.Move)
        {
            case Move.Settled when goal != node.Owner:
                Put(turn, node, Move.Draining, node.Owner);
                break;
            case Move.Draining when goal == node.Owner:
                Put(turn, node, Move.Settled, goal);
                break;
            case Move.Draining when _state.Tasks.OnNode(node.Id).All(task => task.IsTerminal):
                Put(turn, node, Move.WithoutMesh, node.Owner);
                break;
            case Move.Draining:
                _draining.Add(node.Id);
                break;
            case Move.WithoutMesh or Move.Addressed or Move.Joining when !_waits.TryAdd(node.Id, turn.Now + MeshTime) && _waits[node.Id] <= turn.Now:
                _waits.Remove(node.Id);
                if (node.Move == Move.WithoutMesh)
                    Put(turn, node, Move.Addressed, goal);
                else if (node.Move == Move.Addressed)
                    Put(turn, node, Move.Joining, node.Owner);
                else
                    Put(turn, node, goal == node.Owner ? Move.Settled : Move.Draining, node.Owner);
                break;
        }
    }

    private static void Put(Turn turn, Wire.Node present, Move move, string owner)
    {
        var node = present.Clone();
        (node.Move, node.Owner) = (move, owner);
        // A later namespace of that name must not take the node.
        if (owner != present.Owner && node.Spec.Annotations?.Labels is { } labels && labels.GetValueOrDefault(Wire.FullName.Label) == present.Owner)
            labels.Remove(Wire.FullName.Label);
        turn.Emit(new Mutation { PutNode = new() { Node = node } });
    }
}
