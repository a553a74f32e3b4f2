using System.Globalization;
using Skep.Planning.Releases;
using Skep.Planning.Specs;

namespace Skep.Planning.Projects;

/// <summary>A volume on one node.</summary>
/// <param name="IsCertain">Whether the project has used it there. Otherwise only its labels can tell whose it is.</param>
public sealed record VolumeCopy(string NodeId, string Hostname, bool IsCertain);

/// <summary>What skep down --volumes does with one volume.</summary>
public sealed record ProjectVolume(string Name)
{
    /// <summary>Why it is not removed; null if it is.</summary>
    public string? KeptBecause { get; init; }

    public IReadOnlyList<VolumeCopy> Copies { get; init; } = [];

    /// <summary>The hostnames of the nodes that have not said whether they have a copy.</summary>
    public IReadOnlyList<string> Unasked { get; init; } = [];

    /// <summary>Whether it has only copies of the project's files.</summary>
    public bool IsShipped { get; init; }

    /// <summary>Whether its data is in the files of two hosts. <see cref="Copies"/> are then plain volumes of its name.</summary>
    public bool IsReplicated { get; init; }

    /// <summary>The volumes of a project's services, or of its last release if it is down already.</summary>
    /// <param name="cluster">With all nodes, and with their answers if they have been asked.</param>
    /// <param name="releases">Those of all projects.</param>
    public static IReadOnlyList<ProjectVolume> Of(string project, ClusterFacts cluster, IEnumerable<Release> releases)
    {
        var specs = cluster.Services.Select(service => service.Spec).Where(spec => !spec.IsOneOff())
            .UnionBy(SpecsOf(cluster.Releases.Current ?? cluster.Releases.Latest), spec => spec.Name);
        var earlierFiles = cluster.Releases.All.SelectMany(SpecsOf).SelectMany(spec => MountsOf(spec, cluster))
            .Where(use => use.Mount.HasLabel(VolumeLabels.Files));
        var others = OtherUsers(project, cluster, releases);
        var used = specs.SelectMany(spec => MountsOf(spec, cluster)).ToList();
        var detached = cluster.Releases.All.SelectMany(SpecsOf).SelectMany(spec => spec.TaskTemplate.LocalVolumes())
            .Except(used.Select(use => use.Name)).Where(cluster.VolumeRecords.ContainsKey);
        return
        [
            .. used.Concat(earlierFiles)
                .GroupBy(use => use.Name, use => use.Mount)
                .OrderBy(volume => volume.Key, StringComparer.Ordinal)
                .Select(volume => new ProjectVolume(volume.Key)
                {
                    KeptBecause = WhyKept(project, volume, others[volume.Key].FirstOrDefault()),
                    Copies = CopiesOf(volume.Key, cluster),
                    Unasked = UnaskedNodes(volume.Key, cluster),
                    IsReplicated = cluster.VolumeRecords.GetValueOrDefault(volume.Key)?.IsReplicated == true,
                    IsShipped = volume.Any(mount => mount.HasLabel(VolumeLabels.Files)),
                }),
            .. detached.Select(name => new ProjectVolume(name) { KeptBecause = "only an earlier release uses it" }),
            .. specs.SelectMany(SavedFolder.AllOf).Distinct()
                .Select(folder => new ProjectVolume(folder.Volume) { KeptBecause = $"it is the host folder {folder.Path}" }),
        ];
    }

    /// <summary>Whether the labels of a volume on an engine say that Skep has created it for the project.</summary>
    public static bool IsCreatedBy(string project, IReadOnlyDictionary<string, string>? labels) =>
        (labels?.GetValueOrDefault(DockerLabels.Stack) ?? labels?.GetValueOrDefault(VolumeLabels.Files)) == project
        || labels?.ContainsKey(VolumeLabels.Unprotected) == true;

    private static IEnumerable<ServiceSpec> SpecsOf(Release? release) =>
        release?.Content?.Services.Select(service => service.Spec) ?? [];

    private static string? WhyKept(string project, IGrouping<string, Mount> volume, string? otherUser)
    {
        // The mount of an external volume has no labels, because it must not create anything.
        if (!volume.All(mount => IsCreatedBy(project, mount.VolumeOptions?.Labels)))
            return "it is external";
        if (volume.Any(mount => MountStorage.IsDeclared(mount.VolumeOptions?.Labels)))
            return "it is shared storage";
        if (otherUser is not null)
            return $"{otherUser} uses it";
        return volume.Key.Contains("{{", StringComparison.Ordinal) ? "its name differs from task to task" : null;
    }

    /// <summary>Services outside the project, and projects that are down and would come back to the volume.</summary>
    private static ILookup<string, string> OtherUsers(string project, ClusterFacts cluster, IEnumerable<Release> releases)
    {
        var services = cluster.Others.Select(service => service.Spec)
            .Where(spec => spec.Stack() != VolumeLabels.Stack && !ProjectServices.IsInOtherNamespace(spec.Name))
            .Select(spec => (User: $"the service {spec.Name}", Spec: spec));
        var projects = releases.Where(release => release.Project != project).GroupBy(release => release.Project)
            .SelectMany(all => SpecsOf(new ReleaseHistory(all).Current), (all, spec) =>
                (User: $"the project {all.Key}", Spec: spec));
        return services.Concat(projects)
            .SelectMany(user => MountsOf(user.Spec, cluster), (user, use) => (use.Name, user.User))
            .ToLookup(use => use.Name, use => use.User);
    }

    /// <summary>The named volumes of a service, with one for each slot where the name has the slot in it.</summary>
    private static IEnumerable<(string Name, Mount Mount)> MountsOf(ServiceSpec spec, ClusterFacts cluster)
    {
        var tasks = cluster.FindService(spec.Name) is { } service ? cluster.Tasks[service.ID] : [];
        var replicas = (int)Math.Clamp(spec.Replicas() ?? 1, 1UL, ushort.MaxValue);
        // In a global service, the node's ID stands for the slot.
        var slots = spec.IsGlobal()
            ? cluster.Nodes.Select(node => node.ID)
            : Enumerable.Range(1, replicas).Select(slot => (long)slot)
                .Union(tasks.Select(task => task.Slot).Where(slot => slot > 0))
                .Select(slot => slot.ToString(CultureInfo.InvariantCulture));
        return
            from mount in spec.Mounts()
            where mount is { Type: "volume", Source.Length: > 0 }
            let name = mount.Source.Replace("{{.Service.Name}}", spec.Name, StringComparison.Ordinal)
            from expanded in slots.Select(slot => name.Replace("{{.Task.Slot}}", slot, StringComparison.Ordinal)).Distinct()
            select (expanded, mount);
    }

    private static List<string> UnaskedNodes(string volume, ClusterFacts cluster) =>
    [
        .. from node in cluster.Nodes
           let search = cluster.VolumeSearches.GetValueOrDefault(volume)
           where search is not null && !search.Missing.Contains(node.ID) && DockerLabels.NamespaceOf(node) is null
           where !SpareManagers.IsSpare(node) && !CopiesOf(volume, cluster).Exists(copy => copy.NodeId == node.ID)
           select node.Description.Hostname,
    ];

    /// <summary>Old copies count too. Without the record, the next deployment would start on one of them.</summary>
    private static List<VolumeCopy> CopiesOf(string volume, ClusterFacts cluster)
    {
        var record = cluster.VolumeRecords.GetValueOrDefault(volume);
        var search = cluster.VolumeSearches.GetValueOrDefault(volume);
        var used = cluster.Services.SelectMany(service => cluster.Tasks[service.ID]
                .Where(task => task.HasStarted()
                    && task.Spec.ContainerSpec?.Mounts?.Exists(mount => NameIn(task, service, mount) == volume) == true))
            .Select(task => task.NodeID)
            .Where(node => cluster.FindNode(node) is not null)
            .Concat(record is null ? [] : [record.NodeId])
            .ToHashSet();
        string HostnameOf(string node) => cluster.FindNode(node)?.Description.Hostname ?? record?.Hostname ?? node;
        return
        [
            .. used.Union(search?.Found ?? new HashSet<string>())
                .Where(node => search?.Missing.Contains(node) != true)
                .Select(node => new VolumeCopy(node, HostnameOf(node), used.Contains(node)))
                .OrderBy(copy => copy.Hostname, StringComparer.Ordinal),
        ];

        string NameIn(SwarmTask task, Service service, Mount mount) =>
            Nodes.DataMounts.NameOf(mount, task, service.Spec.Name, cluster.FindNode(task.NodeID) ?? new());
    }
}
