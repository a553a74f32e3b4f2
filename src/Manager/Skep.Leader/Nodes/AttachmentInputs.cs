using Skep.Leader.Allocation;

namespace Skep.Leader.Nodes;

/// <summary>docker run --network with an overlay network. A task holds the container's address.</summary>
internal static class AttachmentInputs
{
    public static string Attach(Turn turn, AttachNetwork attach)
    {
        if (turn.State.Nodes.GetValueOrDefault(attach.NodeId)?.IsTrusted() == false)
            throw new ControlException(ControlError.PermissionDenied, "this node is not trusted with the cluster's networks");
        var network = turn.State.Networks.GetValueOrDefault(attach.Config.Target)
            ?? turn.State.Networks.Values.FirstOrDefault(n => Wire.FullName.OnEngines(n.Spec) == attach.Config.Target);
        if (network is null || turn.State.NodeOwnerFor(network.Spec.Annotations.Namespace) != (turn.State.Nodes.GetValueOrDefault(attach.NodeId)?.Owner ?? ""))
            throw new ControlException(ControlError.NotFound, $"network {attach.Config.Target} not found");
        if (!network.Spec.Attachable)
            throw new ControlException(ControlError.PermissionDenied, $"network {attach.Config.Target} not manually attachable");
        RequirePossibleAddresses(attach.Config, network);
        NodeLimits.RequireRoomFor(attach, turn.State);
        var config = attach.Config.Clone();
        config.Target = network.Id;
        var id = turn.Ids.NextId();
        turn.Emit(new Mutation
        {
            CreateAttachment = new CreateAttachment
            {
                Id = id,
                NodeId = attach.NodeId,
                Spec = new Wire.TaskSpec { Attachment = new Wire.NetworkAttachmentSpec { ContainerId = attach.ContainerId }, Networks = { config } },
            },
        });
        return id;
    }

    /// <summary>An address that another container has may soon be free, so the attachment waits for it. The engine gives up after 20 s.</summary>
    private static void RequirePossibleAddresses(Wire.NetworkAttachmentConfig config, Wire.Network network)
    {
        if (config.Addresses.Count == 0 || !NetworkKinds.IsAllocatedOverlay(network))
            return;
        var free = new NetworkAddresses(network.Ipam.Configs);
        foreach (var address in config.Addresses)
        {
            if (free.Take(address, out var isReserved) is null)
                throw new ControlException(ControlError.InvalidArgument, $"the address {address} is {(isReserved ? "reserved" : "not")} in {free}, the subnet of network {network.Spec.Annotations.Name}");
        }
    }

    public static void Detach(Turn turn, DetachNetwork detach)
    {
        if (turn.State.Tasks.Find(detach.AttachmentId) is not { IsAttachment: true } task || task.NodeId != detach.NodeId)
            throw new ControlException(ControlError.NotFound, $"attachment {detach.AttachmentId} not found");
        turn.Emit(new Mutation { RemoveTasks = new RemoveTasks { TaskIds = { detach.AttachmentId } } });
    }
}
