using Skep.Wire;
using Version = Skep.Wire.Version;

namespace Skep.Dispatch.Sessions;

/// <summary>Makes the messages that tell a node about itself and the cluster.</summary>
internal static class SessionMessages
{
    /// <summary>
    /// The weight of a manager in a message: stock's DefaultObservationWeight. With each message, an engine moves its own weight of the manager half the way to it, and
    /// half the way to its negative when a session ends. It chooses the next manager in proportion to the weights, and hardly ever one at 0 or below.
    /// </summary>
    private const int Weight = 10;

    /// <summary>Null when the state no longer has the node.</summary>
    public static SessionMessage? Make(ClusterState state, NodeSession session)
    {
        if (state.Cluster is not { } cluster || !state.Nodes.TryGetValue(session.NodeId, out var node))
            return null;
        var message = new SessionMessage
        {
            SessionId = session.Id,
            Node = ForSession(node),
            RootCA = cluster.RootCa.CaCert,
        };
        // Each of these addresses must have an engine of the cluster beside it, because nodes begin their gossip there (port 7946).
        var managers = ServingManagers(state);
        var target = managers.FirstOrDefault(manager => manager.Id == session.MovesTo);
        var isOutside = Docker.NodeTrust.IsUntrusted(node.Spec.Annotations?.Labels);
        foreach (var manager in managers)
        {
            var address = isOutside ? TrustedNodes.PublicAddressOf(state, manager) : AddressFor(session, manager);
            var weight = target is null || manager == target ? Weight : -Weight;
            message.Managers.Add(new WeightedPeer { Peer = new Peer { NodeId = manager.NodeId, Addr = address }, Weight = weight });
        }
        // Without keys, an engine starts no gossip, and so needs no open port.
        if (node.IsTrusted())
            message.NetworkBootstrapKeys.AddRange(cluster.NetworkBootstrapKeys);
        return message;
    }

    /// <summary>Whether the messages change too. Most changes of the cluster, such as each removal of a node, leave them alone.</summary>
    public static bool Show(ClusterChange change) =>
        change.Old is not { } old
        || old.RootCa?.CaCert != change.New.RootCa?.CaCert
        || !old.NetworkBootstrapKeys.Equals(change.New.NetworkBootstrapKeys);

    /// <summary>The managers that serve nodes, or all managers when none does: a node that knew no manager could not come back.</summary>
    private static List<State.Manager> ServingManagers(ClusterState state)
    {
        var serving = state.Managers.Values.Where(manager => manager.Serves).ToList();
        return serving.Count > 0 ? serving : [.. state.Managers.Values];
    }

    private static string AddressFor(NodeSession session, State.Manager manager) =>
        session.ManagerBeside is { } beside && beside.ManagerId == manager.Id ? beside.Address : manager.Addr;

    // Every engine is told that it is a worker, even the one beside a skepd. An engine that saw itself as a manager would renew its
    // certificate as one and start SwarmKit's Raft. Its status, description and certificate are left out, because it does not need them
    // and would get a message each time they change.
    internal static Node ForSession(Node node)
    {
        var copy = new Node
        {
            Id = node.Id,
            Meta = new Meta { Version = new Version() },
            Spec = node.Spec.Clone(),
            Status = new NodeStatus { State = NodeStatus.Types.State.Ready },
            Role = NodeRole.Worker,
            Attachment = node.Attachment is null ? null : EngineNames.Of(node.Attachment),
            VXLANUDPPort = node.VXLANUDPPort,
            Certificate = new Certificate { Role = NodeRole.Worker, Status = node.Certificate?.Status },
        };
        // An engine ignores a node that equals the last one, and may miss the state between two requests to renew.
        // So each request names the certificate to replace.
        if (node.Certificate?.Status?.State == IssuanceStatus.Types.State.Rotate)
            copy.Certificate.Csr = node.Certificate.Csr;
        copy.Spec.DesiredRole = NodeRole.Worker;
        copy.Attachments.AddRange(node.Attachments.Select(EngineNames.Of));
        if (node.Move != Node.Types.Move.Settled)
            TellOfMove(copy, node.Move);
        return copy;
    }

    /// <summary>
    /// An engine sets its mesh up, and takes it down, beside its work on the node's addresses. If one message changes both, it removes the former mesh twice at once, or makes the new one
    /// before it has an address there and stays without. So between two meshes the node has its address, in a network that is not called its ingress.
    /// </summary>
    private static void TellOfMove(Node told, Node.Types.Move move)
    {
        // The end of the move is then one more change, at which the engine makes a mesh that it still lacks.
        told.Spec.Availability = NodeSpec.Types.Availability.Drain;
        if (move is not (Node.Types.Move.WithoutMesh or Node.Types.Move.Addressed))
            return;
        told.Attachment = null;
        for (var i = 0; i < told.Attachments.Count; i++)
            (told.Attachments[i] = told.Attachments[i].Clone()).Network.Spec.Ingress = false;
    }
}
