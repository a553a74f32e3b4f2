using Skep.Wire;

namespace Skep.Dispatch;

/// <summary>The names that engines get for the objects of namespaces. Containers find a service by its short name, since only their own networks are asked.</summary>
internal static class EngineNames
{
    public static Network Of(Network network)
    {
        if (network.Spec.Annotations.Namespace.Length == 0)
            return network;
        var renamed = network.Clone();
        renamed.Spec.Annotations.Name = FullName.OnEngines(network.Spec);
        return renamed;
    }

    public static NetworkAttachment Of(NetworkAttachment attachment) =>
        attachment.Network?.Spec?.Annotations?.Namespace.Length > 0 ? new() { Network = Of(attachment.Network), Addresses = { attachment.Addresses } } : attachment;

    /// <summary>The name and the labels of a task's container, and those of its service.</summary>
    public static (Annotations Task, Annotations Service) Of(TaskRecord task)
    {
        var service = task.Spec.ServiceAnnotations;
        if (service.Namespace is not { Length: > 0 } space)
            return (new() { Name = task.Name }, service);
        service = service.Clone();
        State.Namespaces.InnerNames.Narrow(service);
        return (new() { Name = task.NameIn(service.Name), Labels = { [FullName.Label] = space } }, service);
    }
}
