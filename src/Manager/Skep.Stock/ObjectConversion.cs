using Skep.Leader.Scheduling;
using Skep.State;
using Skep.Wire;
using Task = Skep.Wire.Task;

namespace Skep.Stock;

/// <summary>Makes the objects of a stock cluster from Skep's state: the way back from <see cref="StateConversion"/>.</summary>
internal static class ObjectConversion
{
    /// <param name="managerNode">The node whose engine will be the only manager. Engines whose managers are being exchanged become managers by themselves, as soon as they register.</param>
    public static StoreSnapshot Convert(ClusterState state, string managerNode)
    {
        var objects = new StoreSnapshot { Clusters = { state.Cluster! } };
        objects.Nodes.Add(EnginesIn(state).Select(node => Convert(node, node.Id == managerNode || NodeRoles.IsBeingExchanged(node) ? NodeRole.Manager : NodeRole.Worker)));
        objects.Services.Add(state.Services.Values.Select(Convert));
        objects.Networks.Add(state.Networks.Values);
        objects.Secrets.Add(state.Secrets.Values);
        objects.Configs.Add(state.Configs.Values);
        objects.Tasks.Add(state.Tasks.All.Where(task => !IdleJobs.IsSurplus(state, task)).Select(task => Convert(state, task)));
        objects.Tasks.Add(state.Services.Values.SelectMany(service => IdleJobs.PlaceholdersOf(state, service)));
        return objects;
    }

    /// <summary>The nodes with an engine. The others are hosts of a skepd alone, which stock does not know.</summary>
    public static IEnumerable<Node> EnginesIn(ClusterState state) => state.Nodes.Values.Where(node => !state.Managers.ContainsKey(node.Id));

    private static Node Convert(Node node, NodeRole role)
    {
        var copy = node.Clone();
        copy.Role = role;
        copy.Spec.DesiredRole = role;
        copy.ManagerStatus = null;
        if (copy.Certificate is { } certificate)
            certificate.Role = role;
        return copy;
    }

    private static Service Convert(Service service)
    {
        var copy = service.Clone();
        // SwarmKit numbers a new spec with the service's version before the update, and leaves tasks with that number alone.
        copy.Meta.Version.Index = Math.Max(service.Meta.Version.Index, service.SpecVersion.Index + 1);
        // SwarmKit keeps no endpoint for a service without virtual addresses.
        if (service.Spec.Endpoint is { Mode: EndpointSpec.Types.ResolutionMode.Dnsrr } && service.Endpoint is { Ports.Count: 0 })
            copy.Endpoint = null;
        return copy;
    }

    private static Task Convert(ClusterState state, TaskRecord task)
    {
        var converted = new Task
        {
            Id = task.Id,
            Meta = new Meta { Version = new Wire.Version { Index = task.Version }, CreatedAt = SwarmTime.ToWire(task.CreatedAt), UpdatedAt = SwarmTime.ToWire(task.UpdatedAt) },
            Spec = task.Spec.Spec,
            SpecVersion = new Wire.Version { Index = task.Spec.Version },
            ServiceId = task.ServiceId,
            ServiceAnnotations = task.Spec.ServiceAnnotations,
            Slot = task.ShownSlot,
            NodeId = task.NodeId,
            Status = task.Status.ToWire(),
            DesiredState = task.DesiredState,
            Endpoint = task.Endpoint,
            LogDriver = task.Spec.Spec.LogDriver ?? state.Cluster!.Spec.TaskDefaults?.LogDriver,
            JobIteration = task.Spec.JobIteration is { } iteration ? new Wire.Version { Index = iteration } : null,
        };
        converted.AssignedGenericResources.Add(task.GenericResources);
        foreach (var attachment in task.Attachments)
        {
            if (state.Networks.TryGetValue(attachment.NetworkId, out var network))
                converted.Networks.Add(Convert(task, attachment, network));
        }
        return converted;
    }

    private static NetworkAttachment Convert(TaskRecord task, Attachment attachment, Network network)
    {
        var converted = new NetworkAttachment { Network = network, Addresses = { attachment.Addresses } };
        if (task.Spec.Spec.Networks.FirstOrDefault(config => config.Target == network.Id || config.Target == network.Spec.Annotations.Name) is { } config)
        {
            converted.Aliases.Add(config.Aliases);
            converted.DriverAttachmentOpts.Add(config.DriverAttachmentOpts);
        }
        return converted;
    }
}
