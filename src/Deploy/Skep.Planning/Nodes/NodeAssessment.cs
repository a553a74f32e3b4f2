using Skep.Planning.Databases;
using Skep.Planning.Specs;

namespace Skep.Planning.Nodes;

/// <summary>Finds the data on a node. Every command that drains, removes or destroys one decides by it.</summary>
public sealed class NodeAssessment
{
    private const string OwnVolumes = "skep-";

    private readonly Dictionary<string, Service> _services;
    private readonly ILookup<string, SwarmTask> _tasksByNode;
    private readonly HashSet<SwarmTask> _current;
    private readonly HashSet<string> _readyNodes;
    private readonly HashSet<string> _spread;
    private readonly HashSet<string> _shared;
    private readonly List<(Service Service, Mount Mount)> _unlocated;

    public NodeAssessment(DataFacts facts)
    {
        Facts = facts;
        _services = facts.Services.ToDictionary(service => service.ID);
        _readyNodes = [.. facts.Nodes.Where(node => node.Status.State == NodeState.Ready).Select(node => node.ID)];
        _shared = [.. facts.Services.SelectMany(service => service.Spec.Mounts())
            .Where(mount => MountStorage.Of(mount) == StorageKind.Shared).Select(mount => mount.Source)];
        var placed = facts.Tasks.Where(task => task.NodeID.Length > 0).ToList();
        _tasksByNode = placed.ToLookup(task => task.NodeID);
        // The last task of a slot counts even if it has ended: a job or a crashed database needs its data again.
        _current = new(
            placed.Where(task => _services.ContainsKey(task.ServiceID)).GroupBy(task => (task.ServiceID, task.Place()))
                .SelectMany(slot => slot.OrderByDescending(task => task.CreatedAt).Where((task, index) => index == 0 || !task.HasEnded())),
            ReferenceEqualityComparer.Instance);
        _spread = [.. _current.Where(task => task.IsWanted()).GroupBy(task => task.ServiceID, task => task.NodeID)
            .Where(nodes => nodes.Distinct().Count() > 1).Select(nodes => nodes.Key)];
        // Managers delete the tasks of a service that is scaled to 0.
        var located = placed.Select(task => task.ServiceID).ToHashSet();
        _unlocated =
        [
            .. from service in facts.Services
               where !located.Contains(service.ID) && !service.Spec.IsGlobal()
               from mount in DataMounts.Of(service.Spec.TaskTemplate, service.Spec)
               where mount.Source.Length > 0 && !DataMounts.IsTemplate(mount) && !facts.Records.ContainsKey(mount.Source)
               select (service, mount),
        ];
    }

    public DataFacts Facts { get; }

    /// <param name="node">For a machine that is not in the cluster, a node that <see cref="DataFacts.Nodes"/> lacks.</param>
    /// <param name="leaving">The IDs of other nodes that go with it, so that their copies of images do not count.</param>
    public IReadOnlyList<LocalData> DataOn(Node node, IReadOnlySet<string>? leaving = null)
    {
        var disk = Facts.Disks.GetValueOrDefault(node.ID);
        var ofServices = OfTasks(node, disk).Concat(OfServicesWithoutTasks(node, disk)).Concat(OfRecords(node, disk))
            .OrderBy(data => data.Evidence).DistinctBy(data => (data.Kind, data.Name, data.Service)).ToList();
        return
        [
            .. ofServices.Where(data => data.Service.Length > 0 || !ofServices.Exists(other => other.Name == data.Name && other.Service.Length > 0))
                .Concat(UnusedVolumes(node, disk).Where(unused => !ofServices.Exists(data => data.Name == unused.Name)))
                .OrderBy(data => data.Name, StringComparer.Ordinal).ThenBy(data => data.Service, StringComparer.Ordinal),
            .. LastImages(node, leaving),
        ];
    }

    public bool HasRegistryReplica(Node node) => _tasksByNode[node?.ID ?? ""].Any(IsRegistryReplica);

    private IEnumerable<LocalData> OfTasks(Node node, DiskContents? disk)
    {
        foreach (var task in _tasksByNode[node.ID])
        {
            var service = _services.GetValueOrDefault(task.ServiceID);
            foreach (var mount in DataMounts.Of(task.Spec, service?.Spec))
            {
                var (kind, name) = (DataMounts.KindOf(mount), DataMounts.NameOf(mount, task, service?.Spec.Name ?? "", node));
                // Stock managers keep the tasks of removed jobs, such as those that create folders for a deployment.
                if (service is null && kind != DataKind.Volume)
                    continue;
                var hasMoved = VolumeOf(kind, name, service) is { } volume && service?.Spec.IsPerNode() != true
                    && IsRecordedElsewhere(volume, node);
                // A lost node never reports the end of the task that skep node recover has replaced.
                var isOver = task.HasEnded() || (!task.IsWanted() && !_readyNodes.Contains(node.ID));
                if (_current.Contains(task) && !(hasMoved && isOver))
                {
                    var data = DataOf(kind, name, service, node, DataEvidence.Current);
                    var isPerReplica = DataMounts.IsTemplate(mount) || _spread.Contains(task.ServiceID);
                    var hasDriver = MountStorage.HasDriver(mount);
                    yield return data with { IsMovable = data.IsMovable && !isPerReplica && !hasDriver, HasDriver = hasDriver };
                }
                else if (kind != DataKind.AnonymousVolume && task.Status.State != TaskState.Rejected
                    && (Has(disk, kind, name) ?? !hasMoved))
                {
                    yield return DataOf(kind, name, service, node, DataEvidence.LeftBehind);
                }
            }
        }
    }

    private IEnumerable<LocalData> OfServicesWithoutTasks(Node node, DiskContents? disk)
    {
        foreach (var (service, mount) in _unlocated)
        {
            var kind = DataMounts.KindOf(mount);
            var mayRunThere = service.Spec.Fits(node) && Facts.Nodes.Contains(node);
            // Every host may have a folder of that name.
            var isThere = Has(disk, kind, mount.Source) == true && (mayRunThere || kind == DataKind.Volume);
            if (!isThere && !(disk is null && mayRunThere))
                continue;
            var data = DataOf(kind, mount.Source, service, node, isThere ? DataEvidence.Current : DataEvidence.Possible);
            yield return data with { NeedsPin = NodeConstraint.NodeIn(service.Spec.Constraints()) is null };
        }
    }

    private IEnumerable<LocalData> OfRecords(Node node, DiskContents? disk)
    {
        // A new machine may have the name of a destroyed one.
        var volumes = Facts.Records.Values.Where(record => Names(record, node)).Select(record => record.Volume);
        foreach (var folder in volumes.Select(SavedFolder.Parse).OfType<SavedFolder>())
        {
            var user = Facts.Services.FirstOrDefault(service => service.Spec.FolderVolumes().Contains(folder.Volume));
            if (Has(disk, DataKind.BindMount, folder.Path) != false)
                yield return DataOf(DataKind.BindMount, folder.Path, user, node, DataEvidence.Current);
        }
        foreach (var volume in volumes.Where(volume => SavedFolder.Parse(volume) is null)
            .Where(volume => IsReplicated(volume) || Has(disk, DataKind.Volume, volume) != false))
        {
            var users = Facts.Services.Where(service => service.Spec.TaskTemplate.LocalVolumes().Contains(volume)).ToList();
            foreach (var service in users.Where(service => DataMounts.Of(service.Spec.TaskTemplate, service.Spec).Any()))
                yield return DataOf(DataKind.Volume, volume, service, node, DataEvidence.Current);
            if (users.Count == 0 && !_shared.Contains(volume))
                yield return DataOf(DataKind.Volume, volume, service: null, node, DataEvidence.Current);
        }
    }

    private IEnumerable<LocalData> UnusedVolumes(Node node, DiskContents? disk) =>
        from volume in disk?.Volumes.AsEnumerable() ?? []
        where volume is VolumeLabels.StorageVolume or VolumeLabels.KeptVolume || !volume.StartsWith(OwnVolumes, StringComparison.Ordinal)
        where !_shared.Contains(volume)
        select DataOf(DataKind.Volume, volume, service: null, node, DataEvidence.LeftBehind);

    private IEnumerable<LocalData> LastImages(Node node, IReadOnlySet<string>? leaving)
    {
        bool Stays(string other) => other != node.ID && leaving?.Contains(other) != true && _readyNodes.Contains(other);
        var data = new LocalData(DataKind.Images, BuiltInRegistry.Stack, BuiltInRegistry.Service, DataEvidence.Current) { IsUnpinned = true };
        if (Facts.Images.TryGetValue(node.ID, out var images))
        {
            var last = images.Except(Facts.Images.Where(replica => Stays(replica.Key)).SelectMany(replica => replica.Value));
            if (last.Order(StringComparer.Ordinal).ToList() is { Count: > 0 } names)
                yield return data with { Images = names };
        }
        else if (HasRegistryReplica(node) && !Facts.Tasks.Any(task => IsRegistryReplica(task) && task.IsRunning() && Stays(task.NodeID)))
        {
            yield return data;
        }
    }

    /// <summary>One that has ended has left its copy there.</summary>
    private bool IsRegistryReplica(SwarmTask task) => _services.GetValueOrDefault(task.ServiceID)?.Spec.Name == BuiltInRegistry.Service;

    private LocalData DataOf(DataKind kind, string name, Service? service, Node node, DataEvidence evidence) =>
        new(kind, name, service?.Spec.Name ?? "", evidence)
        {
            IsMovable = kind == DataKind.Volume && evidence == DataEvidence.Current && service is not null
                && !service.Spec.IsPerNode() && !VolumeLabels.IsSkeps(service.Spec.Labels),
            IsReplicated = IsReplicated(name),
            IsUnpinned = evidence != DataEvidence.LeftBehind && service is not null && !service.Spec.IsGlobal() && !IsReplicated(name)
                && Facts.Nodes.Any(other => other.ID != node.ID && service.Spec.Fits(other)),
            StopWarning = evidence == DataEvidence.Current && service is not null && node.TakesTasks()
                && DatabaseFiles.InUseBy(service.Spec).FirstOrDefault(mount => mount.Source == name) is { } file
                    ? DatabaseFiles.Warning(service.Spec.Name, file)
                    : null,
            LastBackup = VolumeOf(kind, name, service) is { } volume && Facts.Backups.TryGetValue(volume, out var time) ? time : null,
        };

    private bool IsReplicated(string volume) => Facts.Records.GetValueOrDefault(volume)?.IsReplicated == true;

    /// <returns>The name of its record and its backups; null if it can have none.</returns>
    private static string? VolumeOf(DataKind kind, string name, Service? service) => kind == DataKind.Volume ? name
        : kind == DataKind.BindMount && service is not null ? SavedFolder.Of(service.Spec.Name, service.Spec.Labels, name)?.Volume
        : null;

    /// <summary>A host that has rejoined has another node ID than the record.</summary>
    private bool Names(VolumeRecord record, Node node) =>
        record.NodeId == node.ID || (record.Hostname == node.Description.Hostname && !_readyNodes.Contains(record.NodeId));

    private bool IsRecordedElsewhere(string volume, Node node) =>
        Facts.Records.TryGetValue(volume, out var record) && !Names(record, node);

    /// <returns>Null if the host has not answered.</returns>
    private static bool? Has(DiskContents? disk, DataKind kind, string name) =>
        (kind == DataKind.BindMount ? disk?.Paths : disk?.Volumes)?.Contains(name);
}
