using System.Runtime.CompilerServices;
using Google.Protobuf;
using Skep.Dispatch.Outgoing;
using Skep.Leader.Replicas;

namespace Skep.Dispatch.Assignments;

/// <summary>Makes the messages that describe tasks. Networks and endpoints, which tasks share, are encoded once and cached while they are in use.</summary>
internal sealed class TaskMessages
{
    private readonly ConditionalWeakTable<Wire.Network, ByteString> _networks = [];
    private readonly ConditionalWeakTable<Wire.Endpoint, ByteString> _endpoints = [];

    /// <param name="isTrusted">Service labels and the options of the default log driver may have passwords.</param>
    public OutgoingTask Make(ClusterState state, TaskRecord task, bool isTrusted = true)
    {
        var names = EngineNames.Of(task);
        var message = new OutgoingTask
        {
            Id = task.Id,
            Meta = new Wire.Meta { Version = new Wire.Version { Index = task.Version }, CreatedAt = SwarmTime.ToWire(task.CreatedAt), UpdatedAt = SwarmTime.ToWire(task.UpdatedAt) },
            Spec = ReplicaTasks.ForEngine(state, task.Spec.Spec)?.ToByteString() ?? task.Spec.Encoded,
            ServiceId = task.ServiceId,
            Slot = task.ShownSlot,
            NodeId = task.NodeId,
            Annotations = names.Task,
            ServiceAnnotations = isTrusted ? names.Service : new() { Name = names.Service.Name },
            Status = task.Status.ToWire(),
            DesiredState = task.DesiredState,
            LogDriver = task.Spec.Spec.LogDriver ?? (isTrusted ? state.Cluster?.Spec.TaskDefaults?.LogDriver : null),
            SpecVersion = new Wire.Version { Index = task.Spec.Version },
        };
        message.AssignedGenericResources.AddRange(task.GenericResources);
        if (task.Endpoint is { } endpoint)
            message.Endpoint = _endpoints.GetValue(endpoint, static e => e.ToByteString());
        foreach (var attachment in task.Attachments)
        {
            if (state.Networks.TryGetValue(attachment.NetworkId, out var network))
                message.Networks.Add(MakeAttachment(task, attachment, network));
        }
        return message;
    }

    private OutgoingAttachment MakeAttachment(TaskRecord task, Attachment attachment, Wire.Network network)
    {
        var message = new OutgoingAttachment { Network = _networks.GetValue(network, static n => EngineNames.Of(n).ToByteString()) };
        message.Addresses.AddRange(attachment.Addresses);
        if (task.Spec.Spec.Networks.FirstOrDefault(n => n.Target == network.Id || n.Target == network.Spec.Annotations.Name) is { } config)
        {
            message.Aliases.AddRange(config.Aliases);
            message.DriverAttachmentOpts.Add(config.DriverAttachmentOpts);
        }
        return message;
    }
}
