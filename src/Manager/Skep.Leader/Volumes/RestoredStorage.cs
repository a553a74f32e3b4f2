using Google.Protobuf;
using Skep.Docker;
using Skep.Leader.Scheduling;
using Skep.Wire;

namespace Skep.Leader.Volumes;

/// <summary>
/// Since a state was saved, the services of its projects may have left storage that has no volume record: host folders,
/// shared storage, and per-node volumes. Those get an unconfirmed record until the nodes have been asked.
/// </summary>
internal static class RestoredStorage
{
    public static IEnumerable<Config> Unconfirmed(ClusterState state, Func<string> newId)
    {
        // The new hosts of a recovery know nothing.
        if (state.Cluster?.Spec.Annotations.Label(VolumeLabels.Recovery) is not null)
            yield break;
        var projects = state.Configs.Values.Select(config => config.Spec.Annotations)
            .Where(config => config.Label(RecordLabels.Kind) == RecordLabels.Release)
            .Select(config => FullName.Of(config.Label(RecordLabels.Project) ?? "", config.Namespace)).ToHashSet();
        var uses =
            from service in state.Services.Values.OrderBy(service => service.Id, StringComparer.Ordinal)
            let labels = service.Spec.Annotations
            where labels.Label(DockerLabels.Stack) is { } stack && projects.Contains(stack) && !VolumeLabels.IsSkeps(labels.Labels)
            from mount in service.Spec.Task.Container?.Mounts ?? []
            where service.Spec is not { Global: null, GlobalJob: null } || !VolumePin.HasRecord(state, labels, mount)
            let name = VolumePin.StorageNameOf(labels, mount)
            where name is not null && RecordLabels.IsPlainName(name)
            group (Service: service, Mount: mount) by (Name: name, labels.Namespace);
        foreach (var storage in uses)
        {
            var (service, mount) = storage.First();
            var home = HomeOf(service.Spec, mount, state);
            var record = new VolumeRecord(storage.Key.Name, "", home?.Id ?? "", home?.Description?.Hostname ?? "")
            {
                Source = VolumePin.InnerSourceOf(service.Spec.Annotations, mount),
            };
            var name = FullName.Of(record.ConfigName, storage.Key.Namespace);
            var present = state.Configs.ByName(name);
            var saved = VolumeRecord.Parse(present?.Spec.Annotations.Labels);
            if (present is not null && saved is null)
                continue;
            record = record with
            {
                Doubt = VolumeDoubt.Unconfirmed,
                // Without one, the record would be as new as its config.
                Generation = saved?.Generation ?? 1,
                Left = saved?.Doubt == VolumeDoubt.None ? null : saved?.Left,
            };
            var config = present?.Clone() ?? new() { Id = newId(), Spec = new() { Data = ByteString.CopyFrom(VolumeRecord.Content) } };
            config.Spec.Annotations = new() { Name = name, Labels = { record.ToLabels() } };
            yield return config;
        }
    }

    /// <returns>The node with a host folder; null if any node may know.</returns>
    private static Node? HomeOf(ServiceSpec service, Mount mount, ClusterState state) =>
        mount.Type == Mount.Types.Type.Bind && MountStorage.OfPath(mount.Source, service.Annotations.Labels) == StorageKind.Local
        && service.Task.Placement?.Constraints.Select(NodeConstraint.PinnedBy).FirstOrDefault(node => node is not null) is { } id
            ? state.Nodes.GetValueOrDefault(id)
            : null;
}
