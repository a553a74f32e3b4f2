using Google.Protobuf.WellKnownTypes;
using Skep.Leader.Certificates;
using Skep.Leader.Namespaces;
using Skep.Leader.Nodes;

namespace Skep.Leader.Control;

/// <summary>docker node update, promote, demote, rm.</summary>
internal static class NodeControl
{
    public static Wire.UpdateNodeResponse Update(Turn turn, Wire.UpdateNodeRequest request)
    {
        if (request.NodeId.Length == 0 || request.NodeVersion is null || request.Spec is null)
            throw Refusals.InvalidArgument();
        var present = turn.State.Nodes.GetValueOrDefault(request.NodeId) ?? throw Refusals.NotFound("node", request.NodeId);
        if (turn.State.Managers.ContainsKey(present.Id) && request.Spec.Availability != Wire.NodeSpec.Types.Availability.Drain)
            throw Refusals.FailedPrecondition($"node {NameOf(turn.State, present.Id)} has no engine that could run tasks: its availability stays drain");
        Refusals.ThrowIfOutOfSequence(request.NodeVersion, present.Meta);
        RequireNamespace(turn.State, present.Spec, request.Spec);
        TrustedNodes.CheckUpdate(present, request.Spec, NameOf(turn.State, present.Id));
        ChangeRole(turn, request);
        var node = present.Clone();
        node.Spec = request.Spec.Clone();
        // The engine on a manager's host joined as a worker and stays one. Clients neither see nor set the role of its certificate.
        node.Spec.DesiredRole = present.Spec.DesiredRole;
        // Docker's API does not carry the membership, so an accepted node stays accepted.
        if (present.Spec.Membership == Wire.NodeSpec.Types.Membership.Accepted)
            node.Spec.Membership = present.Spec.Membership;
        // Otherwise a later pause by hand would empty the node.
        if (node.Spec.Availability != Wire.NodeSpec.Types.Availability.Pause)
            node.Spec.Annotations?.Labels.Remove(Docker.DockerLabels.Emptying);
        turn.Emit(new Mutation { PutNode = new PutNode { Node = node }, Saved = true });
        return new Wire.UpdateNodeResponse { Node = turn.State.Nodes[node.Id] };
    }

    public static Wire.RemoveNodeResponse Remove(Turn turn, Wire.RemoveNodeRequest request)
    {
        if (request.NodeId.Length == 0)
            throw Refusals.InvalidArgument();
        var node = turn.State.Nodes.GetValueOrDefault(request.NodeId) ?? throw Refusals.NotFound("node", request.NodeId);
        Remove(turn, [node], request.Force);
        return new Wire.RemoveNodeResponse();
    }

    /// <summary>Removes all of the nodes, or none.</summary>
    public static void Remove(Turn turn, IReadOnlyList<Wire.Node> nodes, bool force)
    {
        foreach (var node in nodes)
        {
            if (ManagerOn(turn.State, node.Id) is { IsMember: true })
                throw Refusals.FailedPrecondition($"node {node.Id} is a cluster manager and is a member of the raft cluster. "
                    + "It must be demoted to worker before removal");
            if (!force && node.Status?.State == Wire.NodeStatus.Types.State.Ready)
                throw Refusals.FailedPrecondition($"node {node.Id} is not down and can't be removed");
        }
        if (turn.State.Cluster is null)
            throw new ControlException(ControlError.Internal, "could not fetch cluster object");

        LockedOut.Add(turn, nodes.Select(node => (node.Id, ExpiryOf(node))));
        foreach (var node in nodes)
        {
            if (ManagerOn(turn.State, node.Id) is { } manager)
                ManagerInputs.Remove(turn, manager.Id);
            OrphanTasks(turn, node.Id);
            turn.Emit(new Mutation { RemoveNode = new RemoveObject { Id = node.Id } });
        }
    }

    /// <summary>Why no node can belong to a namespace.</summary>
    public static ControlException NamespaceRefusal(ClusterState state, string name) => state.Namespaces.ContainsKey(name)
        ? Refusals.FailedPrecondition(
            $"namespace {name} shares the common nodes. For nodes of its own: skep namespace update {name} --own-nodes")
        : Refusals.NotFound("namespace", name);

    /// <summary>A slip in the name would make the node a common one.</summary>
    private static void RequireNamespace(ClusterState state, Wire.NodeSpec present, Wire.NodeSpec wanted)
    {
        var name = wanted.Annotations?.Labels.GetValueOrDefault(Wire.FullName.Label);
        if (name is not null && state.Namespaces.Count > 0 && name != present.Annotations?.Labels.GetValueOrDefault(Wire.FullName.Label) && name != NodeMoveRule.GoalOf(state, wanted))
            throw NamespaceRefusal(state, name);
    }

    /// <summary>Changes the role of the skepd on the node's host. The engine always stays a worker.</summary>
    private static void ChangeRole(Turn turn, Wire.UpdateNodeRequest request)
    {
        var manager = ManagerOn(turn.State, request.NodeId);
        var wanted = request.Spec.DesiredRole == Wire.NodeRole.Manager;
        if (manager is null && wanted)
            throw Refusals.FailedPrecondition(
                $"node {NameOf(turn.State, request.NodeId)} can't be promoted: skepd does not run on its host; install it there and join "
                + "with 'docker -H unix:///run/skep.sock swarm join'");
        if (manager is null || manager.IsMember == wanted)
            return;
        if (wanted && manager.NodeId.Length > 0 && !manager.HostProven)
            throw Refusals.FailedPrecondition(
                $"node {NameOf(turn.State, request.NodeId)} can't be promoted: the skepd at {manager.Addr} has not proved that it runs on "
                + "the node's host; see journalctl -u skepd there");
        if (wanted)
            ManagerInputs.Promote(turn, manager);
        else
            ManagerInputs.Demote(turn, manager);
    }

    private static string NameOf(ClusterState state, string nodeId) =>
        state.Nodes[nodeId].Description?.Hostname is { Length: > 0 } hostname ? hostname : nodeId;

    private static State.Manager? ManagerOn(ClusterState state, string nodeId) =>
        state.Managers.Values.FirstOrDefault(manager => manager.HostNodeId == nodeId);

    /// <summary>The expiry of the node's certificate; null if it is unknown, and the node stays locked out for ever.</summary>
    private static Timestamp? ExpiryOf(Wire.Node node) =>
        node.Certificate is { } certificate && CertificateLife.Of(certificate.Certificate_) is { } life ? life.End.ToTimestamp() : null;

    /// <summary>Marks the tasks of a removed node as ORPHANED, because no engine will ever report on them again.</summary>
    private static void OrphanTasks(Turn turn, string nodeId)
    {
        foreach (var task in turn.State.Tasks.OnNode(nodeId).Where(task => !task.IsTerminal).ToList())
        {
            turn.Emit(new Mutation
            {
                SetTaskStatus = new SetTaskStatus
                {
                    TaskId = task.Id,
                    Status = new Wire.TaskStatus
                    {
                        Timestamp = SwarmTime.ToWire(turn.Now),
                        State = Wire.TaskState.Orphaned,
                        Message = "Task belonged to a node that has been deleted",
                    },
                },
            });
        }
    }
}
