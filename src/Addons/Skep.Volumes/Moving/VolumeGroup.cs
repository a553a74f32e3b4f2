using Skep.Planning.Specs;

namespace Skep.Volumes.Moving;

internal enum GroupScope
{
    /// <summary>All that must be on one node, whatever its project.</summary>
    Node,

    /// <summary>The volumes of one project, and all services that use them.</summary>
    Project,

    /// <summary>The same, without other projects' services that only read them.</summary>
    Backup,
}

/// <summary>The volumes and services on which a command works together.</summary>
internal sealed class VolumeGroup
{
    private readonly Dictionary<string, StorageKind> _storage;
    private readonly GroupScope _scope;

    /// <param name="isWide">
    /// Whether it has all volumes of its services. Otherwise it has those that go from node to node together, or only
    /// the one shared volume.
    /// </param>
    public VolumeGroup(
        string volume, IReadOnlyList<Types.Service> services, bool isWide = false, VolumeOwners? owners = null, GroupScope scope = default)
    {
        (Volume, IsWide, _storage, _scope) = (volume, isWide, VolumeUse.StorageOf(services), scope);
        Owners = owners ?? new(services);
        var byMode = services.ToLookup(service => service.Spec.IsGlobal());
        var names = Linked([.. byMode[false]]);
        bool IsUser(Types.Service service) => VolumeUse.Volumes(service)
            .Any(mount => names.Contains(mount.Source) && !(scope == GroupScope.Backup && Owners.IsOnlyRead(mount, service)));
        Users = [.. byMode[false].Where(IsUser)];
        var own = services.SelectMany(VolumeUse.Volumes).FirstOrDefault(mount => mount.Source == volume) ?? VolumeUse.Plain(volume);
        Mounts =
        [
            .. Users.SelectMany(VolumeUse.Volumes).Where(mount => names.Contains(mount.Source)).DefaultIfEmpty(own)
                .OrderBy(mount => IsShared(mount.Source)).ThenBy(mount => mount.Source, StringComparer.Ordinal)
                .ThenBy(mount => !VolumeRecord.AppliesTo(mount)).DistinctBy(mount => mount.Source),
        ];
        Globals = [.. byMode[true].Where(IsUser)];
    }

    public VolumeOwners Owners { get; }

    public string Volume { get; }

    public bool IsWide { get; }

    /// <summary>The replicated services and jobs.</summary>
    public List<Types.Service> Users { get; }

    /// <summary>The global services and jobs, which no command stops or moves.</summary>
    public List<Types.Service> Globals { get; }

    /// <summary>One for each volume, the shared ones last.</summary>
    public List<Types.Mount> Mounts { get; }

    /// <summary>The volumes that are not shared.</summary>
    public IEnumerable<string> OnNode => Mounts.Select(mount => mount.Source).Where(volume => !IsShared(volume));

    public IEnumerable<SavedFolder> Folders => Mounts.Select(Helpers.HelperSpec.FolderOf).OfType<SavedFolder>();

    public StorageKind StorageOf(string volume) => _storage.GetValueOrDefault(volume, StorageKind.Local);

    public bool IsShared(string volume) => StorageOf(volume) == StorageKind.Shared;

    /// <summary>Those of a service's mounts that are in this group.</summary>
    public IEnumerable<Types.Mount> MountsOf(Types.Service service) =>
        VolumeUse.Volumes(service).Where(mount => Mounts.Exists(own => own.Source == mount.Source));

    /// <summary>The same group, with the services as they are now.</summary>
    public VolumeGroup Again(IReadOnlyList<Types.Service> services) => new(Volume, services, IsWide, Owners.With(services), _scope);

    public bool IsSameAs(VolumeGroup other) => Members().SetEquals(other.Members());

    /// <summary>The IDs of the nodes on which its services use the volumes that are not shared.</summary>
    public List<string> NodesIn(VolumeMap map) =>
    [
        .. VolumeUse.Of(Users, map.Tasks, map.Nodes, map.Records)
            .Where(use => OnNode.Contains(use.Volume)).Select(use => use.Node).Distinct(),
    ];

    /// <summary>A node for the helper of shared volumes. Hooks need one on which their service runs.</summary>
    /// <exception cref="CommandException">There is none.</exception>
    public Types.Node AnyNodeIn(VolumeMap map)
    {
        var services = Users.Concat(Globals).ToList();
        var running = map.Tasks.Where(task => task.IsWanted() && !task.HasEnded()).ToLookup(task => task.NodeID, task => task.ServiceID);
        IEnumerable<Types.Service> On(Types.Node node) => services.Where(service => running[node.ID].Contains(service.ID));
        bool MayRun(Types.Service service, Types.Node node) =>
            service.Spec.Fits(node) && DockerLabels.NamespaceOf(node) == service.Spec.Name.Split('@').ElementAtOrDefault(1);
        bool HasHooks(Types.Service service) => HasAllOf(service)
            && service.Spec.Labels?.Keys.Any(label => label is $"{VolumeLabels.Policy}.before" or $"{VolumeLabels.Policy}.after") == true;
        return map.Nodes.Where(node => node.TakesTasks() && (On(node).Any() || services.Exists(service => MayRun(service, node))))
            .OrderByDescending(node => (On(node).Count(HasHooks), On(node).Count())).ThenBy(node => node.ID, StringComparer.Ordinal)
            .FirstOrDefault()
            ?? throw new CommandException($"no active node can run {services[0].Spec.Name} and reach {Volume}. See: docker node ls");
    }

    /// <summary>Whether it has all volumes of a service that are neither shared nor another project's.</summary>
    public bool HasAllOf(Types.Service service) =>
        LinkedBy(service).All(volume => IsShared(volume) || Mounts.Exists(mount => mount.Source == volume));

    private IEnumerable<string> LinkedBy(Types.Service service) => VolumeUse.Volumes(service).Select(mount => mount.Source)
        .Where(volume => _scope == GroupScope.Node || Owners.IsHeldBy(volume, VolumeOwners.ProjectOf(service)));

    private HashSet<string> Linked(List<Types.Service> services)
    {
        var (names, links) = (new HashSet<string> { Volume }, services.ConvertAll(service => LinkedBy(service).ToList()));
        for (var known = 0; known < names.Count;)
        {
            known = names.Count;
            foreach (var volumes in links.Where(names.Overlaps))
                names.UnionWith(volumes.Where(other => IsWide || !(IsShared(Volume) || IsShared(other))));
        }
        return names;
    }

    private HashSet<string> Members() =>
    [
        .. Users.Concat(Globals.Where(service => MountsOf(service).Any(mount => !mount.ReadOnly))).Select(service => service.ID),
        .. Mounts.Select(mount => $"{mount.Source} {StorageOf(mount.Source)}"),
    ];
}
