using Skep.Leader.Allocation;

namespace Skep.Leader.Control;

/// <summary>Checks that the objects in a service's spec exist, and that the service may use them.</summary>
internal static class ServiceReferences
{
    public static void RequireNetworks(ClusterState state, Wire.ServiceSpec spec)
    {
        foreach (var attachment in spec.Task?.Networks ?? [])
        {
            if (!state.Networks.TryGetValue(attachment.Target, out var network))
                throw Refusals.NotFound("network", attachment.Target);
            if (network.Spec.Ingress)
                throw Refusals.InvalidArgument($"Service cannot be explicitly attached to the ingress network \"{network.Spec.Annotations.Name}\"");
        }
    }

    /// <summary>Ports published in ingress mode go through the ingress network, which an operator may have removed.</summary>
    public static void RequireIngress(ClusterState state, Wire.ServiceSpec spec)
    {
        if (NetworkKinds.NeedsIngress(spec) && NetworkKinds.IngressOf(state, state.NodeOwnerFor(spec.Annotations.Namespace)) is null)
            throw Refusals.FailedPrecondition("service needs ingress network, but no ingress network is present");
    }

    public static void RequireSecretsAndConfigs(ClusterState state, Wire.ServiceSpec spec)
    {
        if (spec.Task?.Container is not { } container)
            return;
        Require("secret", container.Secrets
            .Where(reference => !state.Secrets.GetValueOrDefault(reference.SecretId).IsCalled(reference.SecretName))
            .Select(reference => reference.SecretName));
        Require("config", container.Configs
            .Where(reference => !state.Configs.GetValueOrDefault(reference.ConfigId).IsCalled(reference.ConfigName))
            .Select(reference => reference.ConfigName));
    }

    /// <summary>Refuses published ports that another service uses on the same nodes. Several services may publish a port in host mode, because the scheduler keeps them apart.</summary>
    /// <param name="isOther">Whether a service's ports count. One that is updated does not conflict with itself.</param>
    public static void RequirePorts(ClusterState state, Wire.ServiceSpec spec, Func<Wire.Service, bool> isOther)
    {
        var wanted = (spec.Endpoint?.Ports ?? [])
            .Where(port => port.PublishedPort != 0)
            .ToLookup(port => (port.PublishedPort, port.Protocol), port => port.PublishMode);
        if (wanted.Count == 0)
            return;
        var owner = OwnerOfNodes(state, spec);
        foreach (var service in state.Services.Values.Where(isOther))
        {
            if (owner is not null && OwnerOfNodes(state, service.Spec) is { } other && other != owner)
                continue;
            foreach (var port in (service.Spec.Endpoint?.Ports ?? []).Concat(service.Endpoint?.Ports ?? []).Where(port => port.PublishedPort != 0))
            {
                var isIngress = port.PublishMode == Wire.PortConfig.Types.PublishMode.Ingress;
                if (wanted[(port.PublishedPort, port.Protocol)].Any(mode => isIngress || mode == Wire.PortConfig.Types.PublishMode.Ingress))
                    throw Refusals.InvalidArgument($"port '{port.PublishedPort}' is already in use by {(Names.Sees(spec.Annotations, service.Spec.Annotations) ? $"service '{service.Spec.Annotations.Name}' ({service.Id})" : "a service outside of this namespace")} as {(isIngress ? "an ingress port" : "a host-published port")}");
            }
        }
    }

    /// <returns>Null for a service that may run on all nodes.</returns>
    private static string? OwnerOfNodes(ClusterState state, Wire.ServiceSpec spec) => state.NodeOwnerFor(spec.Annotations)
        ?? state.Namespaces.Values.FirstOrDefault(space => space.Spec.OwnNodes && spec.Task?.Placement?.Constraints.Contains(Docker.DockerLabels.OnNodesOf(space.Id)) == true)?.Id;

    private static void Require(string kind, IEnumerable<string> missing)
    {
        var names = missing.ToList();
        if (names.Count > 0)
            throw Refusals.InvalidArgument($"{kind}{(names.Count == 1 ? "" : "s")} not found: {string.Join(", ", names)}");
    }
}
