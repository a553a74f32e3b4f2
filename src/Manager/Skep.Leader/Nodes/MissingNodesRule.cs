using Skep.Docker;
using NodeState = Skep.Wire.NodeStatus.Types.State;

namespace Skep.Leader.Nodes;

/// <summary>
/// Handles nodes whose session ended with the manager that held it. Such a node is UNKNOWN until it registers elsewhere, and DOWN if that takes too long. A live manager reports
/// its silent nodes itself (<see cref="NodeLost"/>); this rule acts for managers that can no longer do so. A change of leader does not affect nodes whose manager is alive.
/// Nodes that fall silent together are awaited here too. See <see cref="EvictionPause"/>.
/// </summary>
/// <remarks>
/// A host without an engine has no session: it is READY while its manager is reachable, and DOWN otherwise. Cost: O(1) for each change of a node, O(nodes) when a
/// manager comes or goes.
/// </remarks>
public sealed class MissingNodesRule : IRule
{
    private const string LeadershipMessage = $"{SilentNodes.MessagePrefix} due to leadership change in cluster";

    /// <summary>
    /// A node that has never registered here may come from stock managers, and try their addresses. How many it knows is
    /// not recorded. After an adoption it is at least one, that of skepd's temporary Raft member.
    /// </summary>
    private const int FormerManagers = 3;

    private readonly WorkSet<string> _nodes = new();
    private readonly Dictionary<string, DateTimeOffset> _deadlines = [];
    private readonly PriorityQueue<string, DateTimeOffset> _timers = new();
    private readonly HashSet<string> _ignored = []; // nodes that are down, or belong to the other instance
    private readonly EvictionPause _pause = new();
    private bool _someReturned;
    private bool _someLeft;
    private bool _isForced;
    private bool _managersChanged;
    private int _membersGone;
    private bool _termBegins;

    /// <summary>Nodes that are not trusted have an instance of their own, so that they never pause the others' evictions.</summary>
    public bool IsForTrusted { get; init; } = true;

    public bool HasWork => _managersChanged || _nodes.Count > 0;

    public DateTimeOffset? NextDue => _timers.TryPeek(out _, out var due) ? (due > _pause.Until ? due : _pause.Until) : null;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var nodeId in state.Nodes.Keys)
            _nodes.Add(nodeId);
        _termBegins = true;
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case NodeChange node:
                _nodes.Add((node.New ?? node.Old!).Id);
                break;
            case SessionChange { New: { } session }:
                _nodes.Add(session.NodeId);
                break;
            case ManagerChange { Old: var old, New: var manager } when old?.Run != manager?.Run || old?.Unreachable != manager?.Unreachable || old?.Standby != manager?.Standby:
                _managersChanged = true;
                if (old is { IsMember: true } && manager is null)
                    _membersGone++;
                break;
        }
    }

    public void Run(Turn turn)
    {
        if (_managersChanged)
        {
            foreach (var nodeId in turn.State.Nodes.Keys)
                _nodes.Add(nodeId);
            _managersChanged = false;
            // Managers that are left tell engines which one has gone. Only a manager that is left alone cannot reach them.
            if (turn.State.Managers.Values.Count(manager => manager.IsMember) > 1)
                _membersGone = 0;
        }
        while (!turn.Exhausted && _nodes.TryTake(out var nodeId))
        {
            var node = turn.State.Nodes.GetValueOrDefault(nodeId);
            var isOwn = node?.IsTrusted() == IsForTrusted;
            if (node is not null && (!isOwn || node.Status?.State == NodeState.Down))
                _ignored.Add(nodeId);
            else
                _ignored.Remove(nodeId);
            if (isOwn)
                Look(turn, node!);
            else
                _deadlines.Remove(nodeId);
        }
        UpdatePause(turn);
        if (_nodes.Count == 0)
            (_termBegins, _membersGone) = (false, 0);
        while (!turn.Exhausted && _pause.Until <= turn.Now && _timers.TryPeek(out var missing, out var due) && due <= turn.Now)
        {
            _timers.Dequeue();
            // The timer of a node that has returned is ignored.
            if (_deadlines.TryGetValue(missing, out var deadline) && deadline == due && _deadlines.Remove(missing))
                Set(turn, missing, NodeState.Down, "heartbeat failure");
        }
    }

    private void UpdatePause(Turn turn)
    {
        // After --force-new-cluster the operator has said that hosts are gone, and the deadlines are longer already.
        var total = turn.State.Nodes.Count - _ignored.Count;
        _pause.Update(turn.Now, Heartbeats.PeriodOf(turn.State), _deadlines.Count, _isForced ? int.MaxValue : total, _someReturned, _someLeft);
        (_someReturned, _someLeft, _isForced) = (false, false, _isForced && _deadlines.Count > 0);
    }

    private void Look(Turn turn, Wire.Node node)
    {
        // A node without a certificate has no engine, and so no session.
        if (node.Certificate is null)
            FollowManager(turn, node);
        else if (node.Status?.State == NodeState.Unknown)
            Await(turn, node.Id);
        else if (node.Status?.State == NodeState.Ready && Doubt(turn.State, node.Id) is { } reason)
            Miss(turn, node.Id, reason);
        else
            _someReturned |= _deadlines.Remove(node.Id) && node.Status?.State == NodeState.Ready;
    }

    private void Miss(Turn turn, string nodeId, string reason)
    {
        Await(turn, nodeId);
        Set(turn, nodeId, NodeState.Unknown, reason);
    }

    private void Await(Turn turn, string nodeId)
    {
        // A new node that has never registered is not missed. A new leader cannot recognize such nodes, so it waits for them too.
        var hasRegistered = turn.State.Sessions.ContainsKey(nodeId);
        if (!_termBegins && !hasRegistered)
            return;
        if (_membersGone == 0 && _deadlines.ContainsKey(nodeId))
            return;
        var timeToReturn = Heartbeats.TimeToReturn(turn.State, hasRegistered ? _membersGone : Math.Max(_membersGone, FormerManagers));
        var deadline = turn.State.Managers.Values.Select(manager => SwarmTime.FromLog(manager.AwaitsNodesUntil))
            .Append(turn.Now + timeToReturn).Max();
        _isForced |= _membersGone > 0 || turn.State.Managers.Values.Any(manager => SwarmTime.FromLog(manager.AwaitsNodesUntil) > turn.Now);
        _someLeft = true;
        _deadlines[nodeId] = deadline;
        _timers.Enqueue(nodeId, deadline);
    }

    /// <summary>The reason why the node's session must have ended; null if it may still exist.</summary>
    private string? Doubt(ClusterState state, string nodeId)
    {
        if (!state.Sessions.TryGetValue(nodeId, out var session))
            return _termBegins ? LeadershipMessage : null;
        var holder = SessionHolder.Of(state, session);
        if (holder is not null && SessionHolder.Lives(holder))
            return null;
        if (holder is { Unreachable: true })
            return $"{SilentNodes.MessagePrefix}: the manager at {holder.Addr}, which holds its session, cannot be reached";
        return _termBegins ? LeadershipMessage : $"{SilentNodes.MessagePrefix}: the manager that held its session was restarted or has left";
    }

    private static void FollowManager(Turn turn, Wire.Node host)
    {
        if (!turn.State.Managers.TryGetValue(host.Id, out var manager))
            return;
        var wanted = manager.Unreachable ? NodeState.Down : NodeState.Ready;
        if (host.Status?.State != wanted)
            Set(turn, host.Id, wanted, manager.Unreachable ? "heartbeat failure" : "");
    }

    private static void Set(Turn turn, string nodeId, NodeState state, string message) =>
        turn.Emit(new Mutation { SetNodeStatus = new SetNodeStatus { NodeId = nodeId, State = state, Message = message } });
}
