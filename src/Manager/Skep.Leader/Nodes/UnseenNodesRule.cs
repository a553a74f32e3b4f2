namespace Skep.Leader.Nodes;

/// <summary>
/// Limits the number of nodes that have a certificate and never opened a session, because a worker token gives any number of certificates. The oldest are removed
/// first: an engine that joins opens its session within seconds.
/// </summary>
public sealed class UnseenNodesRule : IRule
{
    private readonly Dictionary<string, LinkedListNode<string>> _unseen = [];
    private readonly LinkedList<string> _inOrder = [];

    public bool HasWork => _unseen.Count > NodeLimits.NodesNeverSeen;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var node in state.Nodes.Values.Where(node => node.Description is null).OrderBy(node => node.Meta.CreatedAt.ToDateTimeOffset()))
            Note(node);
    }

    public void Note(Change change)
    {
        if (change is not NodeChange node)
            return;
        if (node.New is { Description: null })
            Note(node.New);
        else if (_unseen.Remove((node.New ?? node.Old)!.Id, out var place))
            _inOrder.Remove(place);
    }

    public void Run(Turn turn)
    {
        while (HasWork && !turn.Exhausted)
            turn.Emit(new Mutation { RemoveNode = new RemoveObject { Id = _inOrder.First!.Value } });
    }

    private void Note(Wire.Node node)
    {
        if (!_unseen.ContainsKey(node.Id))
            _unseen[node.Id] = _inOrder.AddLast(node.Id);
    }
}
