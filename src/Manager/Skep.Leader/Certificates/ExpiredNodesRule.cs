using System.Globalization;
using NodeState = Skep.Wire.NodeStatus.Types.State;

namespace Skep.Leader.Certificates;

/// <summary>Says of a node that is down when its certificate expires: then its engine cannot come back, whatever is done to the host, and must join again.</summary>
/// <remarks>Cost: O(log n) when a node goes down or returns, with n nodes that are down.</remarks>
public sealed class ExpiredNodesRule : IRule
{
    private readonly Dictionary<string, DateTimeOffset> _ends = [];
    private readonly SortedSet<(DateTimeOffset End, string NodeId)> _next = [];

    public bool HasWork => false;

    public DateTimeOffset? NextDue => _next.Count > 0 ? _next.Min.End : null;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var node in state.Nodes.Values.Where(IsDown))
            Watch(node);
    }

    public void Note(Change change)
    {
        if (change is not NodeChange node || IsDown(node.Old) == IsDown(node.New))
            return;
        if (IsDown(node.New))
            Watch(node.New!);
        else if (_ends.Remove(node.Old!.Id, out var end))
            _next.Remove((end, node.Old.Id));
    }

    public void Run(Turn turn)
    {
        while (_next.Count > 0 && _next.Min is var (end, nodeId) && end <= turn.Now && !turn.Exhausted)
        {
            _next.Remove((end, nodeId));
            _ends.Remove(nodeId);
            var message = string.Create(CultureInfo.InvariantCulture,
                $"its certificate expired at {end.UtcDateTime:yyyy-MM-dd HH:mm} UTC, so its engine cannot reconnect; "
                + $"run 'docker swarm leave --force' there, and join again");
            if (turn.State.Nodes[nodeId].Status.Message != message)
                turn.Emit(new Mutation { SetNodeStatus = new SetNodeStatus { NodeId = nodeId, State = NodeState.Down, Message = message } });
        }
    }

    private static bool IsDown(Wire.Node? node) => node?.Status?.State == NodeState.Down;

    private void Watch(Wire.Node node)
    {
        if (node.Certificate is not { } certificate || CertificateLife.Of(certificate.Certificate_) is not { } life)
            return;
        _ends[node.Id] = life.End;
        _next.Add((life.End, node.Id));
    }
}
