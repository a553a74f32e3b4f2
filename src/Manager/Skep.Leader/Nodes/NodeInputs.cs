using Skep.Docker;

namespace Skep.Leader.Nodes;

/// <summary>Handles nodes that join, register and are lost.</summary>
internal static class NodeInputs
{
    public static void CertificateIssued(Turn turn, CertificateIssued issued)
    {
        var exists = turn.State.Nodes.ContainsKey(issued.NodeId);
        // An engine has retried its join.
        if (exists && !issued.TokenHash.IsEmpty)
            return;
        // A node that is removed while it renews its certificate must not come back with the new one.
        if (LockedOut.Contains(turn.State, issued.NodeId) || (issued.IsRenewal && !exists))
            throw new ControlException(ControlError.NotFound, $"node {issued.NodeId} not found when attempting to renew certificate");
        if (turn.State.Nodes.Count >= NodeLimits.Nodes && !exists)
            throw new ControlException(ControlError.FailedPrecondition,
                $"the cluster has reached its limit of {NodeLimits.Nodes} nodes: remove unused ones with docker node rm");
        var node = turn.State.Nodes.GetValueOrDefault(issued.NodeId)?.Clone() ?? new Wire.Node
        {
            Id = issued.NodeId,
            Role = issued.Certificate.Role,
            Spec = new Wire.NodeSpec
            {
                DesiredRole = issued.Certificate.Role,
                Membership = Wire.NodeSpec.Types.Membership.Accepted,
                Availability = issued.Availability,
            },
            Status = new Wire.NodeStatus { State = Wire.NodeStatus.Types.State.Unknown },
            VXLANUDPPort = turn.State.Cluster?.VXLANUDPPort ?? 0,
        };
        if (!issued.TokenHash.IsEmpty)
            NodeTokens.Admit(turn, issued.TokenHash, node);
        node.Certificate = issued.Certificate.Clone();
        node.VXLANUDPPort = turn.State.Cluster?.VXLANUDPPort ?? 0;
        turn.Emit(new Mutation { PutNode = new PutNode { Node = node } });
    }

    public static void HostWithoutEngine(Turn turn, HostWithoutEngine host) => turn.Emit(new Mutation
    {
        PutNode = new PutNode
        {
            Node = new Wire.Node
            {
                Id = host.NodeId,
                Role = Wire.NodeRole.Manager,
                Spec = turn.State.Nodes.GetValueOrDefault(host.NodeId)?.Spec ?? new Wire.NodeSpec
                {
                    Annotations = new Wire.Annotations(),
                    DesiredRole = Wire.NodeRole.Manager,
                    Membership = Wire.NodeSpec.Types.Membership.Accepted,
                    Availability = Wire.NodeSpec.Types.Availability.Drain,
                },
                Description = new Wire.NodeDescription { Hostname = host.Hostname, Platform = new Wire.Platform { Os = "linux" }, Resources = new Wire.Resources(), Engine = new Wire.EngineDescription(), TlsInfo = turn.State.Managers.GetValueOrDefault(host.NodeId)?.TlsInfo },
                Status = new Wire.NodeStatus { State = Wire.NodeStatus.Types.State.Ready, Addr = host.Address },
            },
        },
    });

    public static void Arrived(Turn turn, NodeArrived arrived)
    {
        NodeLimits.RequireDescription(arrived.Description);
        var present = Find(turn, arrived.NodeId);
        if (present.Spec.Membership != Wire.NodeSpec.Types.Membership.Accepted)
            throw new ControlException(ControlError.PermissionDenied, "node is not accepted");
        var session = turn.State.Sessions.GetValueOrDefault(arrived.NodeId);
        if (arrived.SessionId.Length > 0 && (session?.SessionId != arrived.SessionId || session.Run != arrived.Run))
        {
            var held = new HeldSession { NodeId = arrived.NodeId, Run = arrived.Run, SessionId = arrived.SessionId };
            held.EngineStartedAt = arrived.IsResumed ? session?.EngineStartedAt : SwarmTime.ToWire(turn.Now);
            turn.Emit(new Mutation { SetNodeSession = held });
        }
        if (arrived.Description is { } description && NodeClaims.Apply(present, description) is var node && !ReferenceEquals(node, present))
        {
            node.Status = new Wire.NodeStatus { State = Wire.NodeStatus.Types.State.Ready, Addr = arrived.Address };
            turn.Emit(new Mutation { PutNode = new PutNode { Node = node } });
        }
        else if (present.Status.State != Wire.NodeStatus.Types.State.Ready || (arrived.Address.Length > 0 && present.Status.Addr != arrived.Address))
        {
            turn.Emit(new Mutation { SetNodeStatus = new SetNodeStatus { NodeId = arrived.NodeId, State = Wire.NodeStatus.Types.State.Ready, Addr = arrived.Address } });
        }
        if (arrived.IsResumed && present.Status.State == Wire.NodeStatus.Types.State.Down)
            ReturningTasks.Keep(turn, arrived.NodeId);
    }

    public static void Held(Turn turn, NodeHeld held)
    {
        if (!turn.State.Nodes.TryGetValue(held.NodeId, out var node) || turn.State.Sessions.GetValueOrDefault(held.NodeId) is not { } session
            || session.SessionId != held.SessionId || node.Status?.State == Wire.NodeStatus.Types.State.Ready)
            return;
        // The node's manager asks again later. If the node became READY now, it would be doubted again at once.
        if (SessionHolder.Of(turn.State, session) is not { IsMember: true } holder)
            throw new ControlException(ControlError.Unavailable, $"the manager that holds the session of node {held.NodeId} is not a member");
        // The report shows that it lives. One that keeps stalling may be silent again before Raft has noticed that.
        ManagerInputs.SetReachability(turn, new(holder.Id, IsReachable: true));
        turn.Emit(new Mutation { SetNodeStatus = new SetNodeStatus { NodeId = held.NodeId, State = Wire.NodeStatus.Types.State.Ready } });
        if (node.Status?.State == Wire.NodeStatus.Types.State.Down)
            ReturningTasks.Keep(turn, held.NodeId);
    }

    public static void LeadershipBegan(Turn turn, LeadershipBegan began)
    {
        if (!turn.State.Managers.TryGetValue(began.ManagerId, out var present) || (present.Run == began.Run && present.KnownFormat == ClusterState.Format && !present.Unreachable))
            return;
        var manager = present.Clone();
        manager.Begin(began.Run, ClusterState.Format);
        manager.Unreachable = false;
        turn.Emit(new Mutation { PutManager = new PutManager { Manager = manager } });
    }

    public static void Lost(Turn turn, NodeLost lost)
    {
        // A node that was removed meanwhile, or has registered elsewhere, is not lost. One that is UNKNOWN has a deadline.
        if (!turn.State.Nodes.TryGetValue(lost.NodeId, out var node) || node.Status?.State != Wire.NodeStatus.Types.State.Ready
            || (turn.State.Sessions.GetValueOrDefault(lost.NodeId)?.SessionId ?? "") != lost.SessionId)
            return;
        var (state, message) = lost.IsOneOfMany || AreOthersAwaited(turn.State, node)
            ? (Wire.NodeStatus.Types.State.Unknown, $"{SilentNodes.MessagePrefix}: several nodes are silent or reconnecting")
            : (Wire.NodeStatus.Types.State.Down, lost.Message);
        turn.Emit(new Mutation { SetNodeStatus = new SetNodeStatus { NodeId = lost.NodeId, State = state, Message = message } });
    }

    /// <summary>While nodes reconnect, some register and then give up waiting. Their manager reports each of them alone.</summary>
    private static bool AreOthersAwaited(ClusterState state, Wire.Node lost) =>
        state.ReconnectingNodes.Where(id => state.Trusts(id) == lost.IsTrusted()).Skip(1).Any();

    private static Wire.Node Find(Turn turn, string nodeId) =>
        turn.State.Nodes.GetValueOrDefault(nodeId) ?? throw new ControlException(ControlError.NotFound, $"node {nodeId} not found");
}
