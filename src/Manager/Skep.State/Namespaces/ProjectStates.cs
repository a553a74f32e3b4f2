using Skep.Wire;

namespace Skep.State.Namespaces;

/// <summary>
/// The state as the deployer of one project sees it: the nodes and networks, the project's own objects, and of other services
/// only what a plan needs to find conflicts.
/// </summary>
public static class ProjectStates
{
    /// <param name="state">That of the cluster, or of the project's namespace.</param>
    /// <param name="owns">Whether a service, secret or config is the project's.</param>
    /// <param name="listed">Gives what is shown of another config, without its content; null for nothing.</param>
    /// <param name="outline">Gives what is shown of another service.</param>
    public static ClusterState Of(
        ClusterState state, Func<Annotations, bool> owns, Func<Annotations, Annotations?> listed,
        Func<ServiceSpec, ServiceSpec> outline)
    {
        var services = state.Services.Values.Where(service => service.Spec.Annotations.Namespace.Length == 0).ToLookup(service => owns(service.Spec.Annotations));
        var containers = services[true].Select(service => service.Spec.Task?.Container).OfType<ContainerSpec>().ToList();
        var used = containers.SelectMany(container => container.Secrets.Select(use => use.SecretId).Concat(container.Configs.Select(use => use.ConfigId))).ToHashSet();
        SnapshotRecord[] records =
        [
            new() { Cluster = state.Cluster },
            .. state.Managers.Values.Select(manager => new SnapshotRecord { Manager = manager }),
            .. state.Nodes.Values.Where(node => state.IsPart || node.Owner.Length == 0).Select(node => new SnapshotRecord { Node = node }),
            .. state.Networks.Values.Where(network => network.Spec.Annotations.Namespace.Length == 0)
                .Select(network => new SnapshotRecord { Network = ShownNetwork(network) }),
            .. services[true].Select(service => new SnapshotRecord { Service = service }),
            .. services[false].Select(service => new SnapshotRecord
            {
                Service = new() { Id = service.Id, Meta = service.Meta, Spec = outline(service.Spec), Endpoint = service.Endpoint },
            }),
            .. state.Secrets.Values.Where(secret => owns(secret.Spec.Annotations) || used.Contains(secret.Id)).Select(secret => new SnapshotRecord { Secret = secret }),
            .. state.Configs.Values.Select(Shown).OfType<Config>().Select(config => new SnapshotRecord { Config = config }),
        ];
        var made = new ClusterState { IsPart = true, BackupsOfPart = state.BackupsOfPart };
        made.Restore(state.Version, state.Time);
        Array.ForEach(records, record => made.TryRestore(record));
        foreach (var service in services[true])
            made.Services.Restore(state.TaskSpecOf(service.Id)!);
        foreach (var task in state.Tasks.ByService.Where(tasks => owns(tasks.First().Spec.ServiceAnnotations)).SelectMany(tasks => tasks))
            made.Restore(task);
        return made;

        Network ShownNetwork(Network network)
        {
            if (owns(network.Spec.Annotations))
                return network;
            var shown = network.Clone();
            foreach (var label in network.Spec.Annotations.Labels.Keys.Where(key =>
                !key.StartsWith("com.docker.", StringComparison.Ordinal)))
                shown.Spec.Annotations.Labels.Remove(label);
            return shown;
        }

        Config? Shown(Config config) => owns(config.Spec.Annotations) || used.Contains(config.Id) ? config
            : listed(config.Spec.Annotations) is { } shown
                ? new() { Id = config.Id, Meta = config.Meta, Spec = new() { Annotations = shown } }
            : null;
    }
}
