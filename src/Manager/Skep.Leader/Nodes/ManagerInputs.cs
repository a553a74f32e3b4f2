using System.Buffers.Binary;

namespace Skep.Leader.Nodes;

/// <summary>
/// Handles managers that join, stand by, catch up and leave. The state says which managers are to be members of the Raft group. The leader's daemon changes the
/// group accordingly, one member at a time.
/// </summary>
internal static class ManagerInputs
{
    public static void Add(Turn turn, State.Manager manager)
    {
        if (turn.State.Cluster is null)
            throw new ControlException(ControlError.FailedPrecondition, "there is no cluster yet");
        if (turn.State.Managers.TryGetValue(manager.Id, out var present))
        {
            // The manager repeats its request, because the answer was lost.
            if (present.RaftId == manager.RaftId)
                return;
            throw new ControlException(ControlError.AlreadyExists, $"manager {manager.Id} has joined already");
        }
        if (manager.IsMember)
            RequireRoom(turn.State);
        else
            NodeLimits.ForgetUnprovenSkepds(turn);
        var joined = manager.Clone();
        joined.JoinedAt = SwarmTime.ToLog(turn.Now);
        Put(turn, joined);
    }

    public static void Report(Turn turn, ManagerReport report)
    {
        if (report.NodeId.Length > 0)
            ReplaceSkepdOf(turn, report.NodeId, report.Id);
        Change(turn, report.Id, manager =>
        {
            if (report.NodeId.Length > 0)
                (manager.NodeId, manager.HostProven) = (report.NodeId, true);
            if (report.Address.Length > 0)
                manager.Addr = report.Address;
            if (report.Run.Length > 0)
                manager.Begin(report.Run, report.Format);
        });
    }

    public static void Certified(Turn turn, ManagerCertified certified)
    {
        Change(turn, certified.Id, manager => manager.TlsInfo = certified.TlsInfo.Clone());
        // A host without an engine has a node that reports nothing, so its skepd reports for it.
        if (!turn.State.Nodes.TryGetValue(certified.Id, out var host) || certified.TlsInfo.Equals(host.Description?.TlsInfo))
            return;
        var node = host.Clone();
        node.Description ??= new Wire.NodeDescription();
        node.Description.TlsInfo = certified.TlsInfo.Clone();
        turn.Emit(new Mutation { PutNode = new PutNode { Node = node } });
    }

    public static void SetReachability(Turn turn, ManagerReachability reachability)
    {
        // The manager may have left while the leader watched it.
        if (turn.State.Managers.ContainsKey(reachability.Id))
            Change(turn, reachability.Id, manager => manager.Unreachable = !reachability.IsReachable);
    }

    public static void CaughtUp(Turn turn, string id)
    {
        if (turn.State.Managers.TryGetValue(id, out var present) && present.IsMember)
            Change(turn, id, manager => manager.Joining = false);
    }

    public static void Remove(Turn turn, string id)
    {
        if (!turn.State.Managers.TryGetValue(id, out var present))
            return;
        if (present.IsVoter)
            RequireQuorumWithout(turn.State, present);
        Forget(turn, present);
    }

    /// <summary>A standby becomes a member with a new Raft id. Its old log is gone, and an id must never return without its log.</summary>
    public static void Promote(Turn turn, State.Manager present)
    {
        RequireRoom(turn.State);
        Change(turn, present.Id, manager =>
        {
            manager.Standby = false;
            manager.Joining = true;
            manager.Unreachable = false;
            if (manager.RaftId != 0)
                manager.FormerRaftIds.Add(manager.RaftId);
            manager.RaftId = BinaryPrimitives.ReadUInt64LittleEndian(turn.Ids.NextBytes(8)) | 1;
        });
    }

    public static void Demote(Turn turn, State.Manager present)
    {
        if (present.IsVoter)
            RequireQuorumWithout(turn.State, present);
        Change(turn, present.Id, manager =>
        {
            manager.Standby = true;
            manager.Joining = false;
            manager.Unreachable = false;
        });
    }

    /// <summary>Removes all other members. Standbys stay standbys, and engines stay nodes.</summary>
    public static void ForceNewCluster(Turn turn, State.Manager self)
    {
        var others = turn.State.Managers.Values.Where(manager => manager.Id != self.Id && manager.IsMember).ToList();
        foreach (var other in others)
        {
            Forget(turn, other);
            // A host without an engine has nothing left that could ever report.
            if (other.HostNodeId == other.Id && turn.State.Nodes.ContainsKey(other.Id))
                turn.Emit(new Mutation
                {
                    SetNodeStatus = new SetNodeStatus
                    {
                        NodeId = other.Id,
                        State = Wire.NodeStatus.Types.State.Down,
                        Message = "its manager was removed by --force-new-cluster"
                    }
                });
        }
        // This term may end before the cluster port opens, so the next one must know.
        Put(turn, new(self) { AwaitsNodesUntil = others.Count == 0 ? 0 : SwarmTime.ToLog(turn.Now + Heartbeats.TimeToReturn(turn.State, others.Count)) });
        // From here on the manager says what its host is. See StateConversion.
        if (self.NodeId != self.Id && turn.State.Nodes.TryGetValue(self.NodeId, out var host) && host.Role == Wire.NodeRole.Manager)
        {
            var worker = host.Clone();
            worker.Role = Wire.NodeRole.Worker;
            turn.Emit(new Mutation { PutNode = new PutNode { Node = worker } });
        }
    }

    /// <summary>
    /// Removes a manager, and locks it out for ever if it was ever a Raft member: it could renew its certificate by itself, and members accept unknown senders,
    /// which may be newer than their state. For other managers it is enough that the state no longer contains them.
    /// </summary>
    private static void Forget(Turn turn, State.Manager manager)
    {
        turn.Emit(new Mutation { RemoveManager = new RemoveObject { Id = manager.Id } });
        if (manager.RaftId != 0)
            LockedOut.Add(turn, manager.Id, expiry: null);
    }

    /// <summary>Removes the old skepd of a host, because a host has only one. A standby was installed again and may be replaced, but a manager may not.</summary>
    private static void ReplaceSkepdOf(Turn turn, string nodeId, string id)
    {
        foreach (var other in turn.State.Managers.Values.Where(manager => manager.NodeId == nodeId && manager.Id != id).ToList())
        {
            if (other.IsMember)
                throw new ControlException(ControlError.AlreadyExists,
                    $"node {nodeId} is the host of manager {other.Id} at {other.Addr}. "
                    + $"If that manager is gone, first run: docker node demote {nodeId}");
            Remove(turn, other.Id);
        }
    }

    private static void RequireRoom(ClusterState state)
    {
        if (state.Managers.Values.Count(manager => manager.IsMember) >= Docker.ManagerLimit.Max)
            throw new ControlException(ControlError.FailedPrecondition,
                $"the cluster has reached its limit of {Docker.ManagerLimit.Max} managers: add the host as a worker");
    }

    private static void RequireQuorumWithout(ClusterState state, State.Manager leaving)
    {
        var others = state.Managers.Values.Where(manager => manager.IsVoter && manager.Id != leaving.Id).ToList();
        if (others.Count == 0)
            throw new ControlException(ControlError.FailedPrecondition, "attempting to demote the last manager of the swarm");
        if (others.Count(manager => !manager.Unreachable) < (others.Count / 2) + 1)
            throw new ControlException(ControlError.FailedPrecondition, "can't remove member from the raft: this would result in a loss of quorum");
    }

    private static void Change(Turn turn, string id, Action<State.Manager> change)
    {
        var present = turn.State.Managers.GetValueOrDefault(id) ?? throw new ControlException(ControlError.NotFound, $"manager {id} not found");
        var manager = present.Clone();
        change(manager);
        if (!manager.Equals(present))
            Put(turn, manager);
    }

    private static void Put(Turn turn, State.Manager manager) => turn.Emit(new Mutation { PutManager = new PutManager { Manager = manager } });
}
