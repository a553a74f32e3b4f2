using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>
/// Chooses the node of each service with data: the node that has the data, or for new data the fitting node with the
/// best affinity and the fewest volumes. Services that share a volume or host folder get the same node.
/// </summary>
internal sealed class VolumePlacement
{
    private const int MaxNamedNodes = 5;

    private readonly ClusterFacts _cluster;
    private readonly VolumeAffinity _affinity;
    private readonly IReadOnlySet<string> _abandoned;
    private readonly HashSet<string> _replicated;
    private readonly Dictionary<string, NodeTraits> _nodes = [];
    private readonly Dictionary<string, int> _volumeCounts;

    private VolumePlacement(Deployment deployment, ClusterFacts cluster, IReadOnlySet<string> abandoned)
    {
        (_cluster, _abandoned) = (cluster, abandoned);
        _replicated = [.. deployment.Replicated?.Keys ?? []];
        _affinity = new(deployment, cluster, _nodes);
        _volumeCounts = cluster.VolumeRecords.Values.CountBy(record => record.NodeId).ToDictionary();
    }

    public List<VolumeStep> Volumes { get; } = [];

    public List<string> ToSearch { get; } = [];

    public List<Finding> Findings { get; } = [];

    public static VolumePlacement Of(Deployment deployment, ClusterFacts cluster, PlanOptions options)
    {
        WantedService Following(WantedService service) =>
            service.Data.Count == 0 ? service : service with { Spec = OutdatedConstraints.Drop(service, cluster, options) };
        deployment = deployment with { Services = [.. deployment.Services.Select(Following)] };
        var placement = new VolumePlacement(deployment, cluster, options.AbandonedVolumes);
        var services = deployment.Services.Where(service => service.Data.Count > 0).ToLookup(service => service.Spec.IsPerNode());
        foreach (var group in GroupsOf(services[false]).OrderBy(placement._affinity.IsFree))
            placement.Place(group);
        foreach (var service in services[true])
            placement.CheckPerNode(service);
        placement.Volumes.AddRange(SharedRecords.Of(deployment, cluster, placement.Findings));
        return placement;
    }

    public NodeTraits? NodeOf(WantedService service) => _nodes.TryGetValue(service.Name, out var node) ? node : null;

    private static List<List<WantedService>> GroupsOf(IEnumerable<WantedService> services)
    {
        var groups = new List<List<WantedService>>();
        foreach (var service in services)
        {
            var sharing = groups.FindAll(group => group.Exists(other => other.Data.Intersect(service.Data).Any()));
            groups.RemoveAll(sharing.Contains);
            groups.Add([.. sharing.SelectMany(group => group), service]);
        }
        return groups;
    }

    private void Place(List<WantedService> group)
    {
        var place = $"services.{group[0].Key}.volumes";
        // From its first backup on, a saved host folder has a record, and is placed like a volume.
        var folders = group.SelectMany(service => SavedFolder.AllOf(service.Spec))
            .Where(folder => _cluster.VolumeRecords.ContainsKey(folder.Volume)).ToList();
        string NameOf(string source) =>
            folders.Find(folder => source[0] == '/' && folder.Path == SavedFolder.Clean(source))?.Volume ?? source;
        var local = group.SelectMany(service => service.Spec.TaskTemplate.LocalVolumes())
            .Concat(folders.Select(folder => folder.Volume)).ToHashSet();
        var locations = group.SelectMany(service => service.Data).Select(NameOf).Distinct()
            .Select(source => VolumeLocation.Of(source, local.Contains(source), _cluster))
            .ToList();
        ToSearch.AddRange(locations.Where(location => location.NeedsSearch).Select(location => location.Source));
        if (locations.Find(location => location.IsSpread) is { } spread
            && group.Sum(service => (double)(service.Spec.Replicas() ?? 1)) > 1)
        {
            Note(place, $"the tasks run on several nodes, and each node has its own copy of {spread.Source}");
            return;
        }

        var anchors = locations.Where(location => Anchors(location, local.Contains(location.Source), group, place)).ToList();
        if (anchors.Count == 0)
            anchors.AddRange(ReleasedBinds(locations, local, group, place).Take(1));
        if (anchors.Exists(location => !_abandoned.Contains(location.Source)))
            anchors.RemoveAll(location => _abandoned.Contains(location.Source));
        else
            anchors = [.. anchors.Take(1)];
        if (anchors.DistinctBy(location => location.Home!.Value.Id).ToList() is [var first, var second, ..])
        {
            Refuse(place,
                $"{first.Source} is on {first.Home!.Value.Hostname} and {second.Source} on {second.Home!.Value.Hostname}, but their "
                + $"services need one node. First run: {MoveCommand(second.Source, first.Home.Value.Hostname)}");
        }
        if ((anchors.Count > 0 ? anchors[0].Home : Choose(group, locations, place)) is not { } node)
            return;
        foreach (var service in group)
            _nodes[service.Name] = node;
        foreach (var location in locations.Where(location => local.Contains(location.Source)))
            Volumes.Add(StepOf(location, node, group, place));
        NoteWriters(group);
    }

    /// <summary>After skep down, only the releases know where the host folders are. Any other evidence is newer.</summary>
    private IEnumerable<VolumeLocation> ReleasedBinds(
        List<VolumeLocation> locations, HashSet<string> local, List<WantedService> group, string place) =>
        group.Exists(service => service.Home is not null || service.Data.Any(_abandoned.Contains))
            ? []
            : locations.Where(location => location.Home is null && !local.Contains(location.Source))
                .Select(location => VolumeLocation.OfReleases(location.Source, _cluster))
                .Where(location => Anchors(location, isVolume: false, group, place));

    /// <summary>Whether the services must run where this data is. It refuses the plan if they cannot.</summary>
    private bool Anchors(VolumeLocation location, bool isVolume, List<WantedService> group, string place)
    {
        var (source, isAbandoned) = (location.Source, _abandoned.Contains(location.Source));
        if (location.Doubt is { } doubt && isVolume && !isAbandoned)
            Refuse(place, doubt);
        if (location.Home is not { } home)
            return false;
        var node = _cluster.FindNode(home.Id);
        if (ClusterFacts.WhyUnavailable(node) is not null && (isAbandoned || location.IsMissing))
            return false;
        if (node is null || group.Find(service => !service.Spec.Fits(node)) is not { } misfit)
            return true;
        var constraint = Constraint.Of(misfit.Spec.Constraints()).First(one => !Constraint.Match([one], home));
        if (!isVolume)
        {
            Note(place, $"{misfit.Name} moves away from {home.Hostname} because of the constraint {constraint}; "
                + $"the data in {source} stays there");
            return false;
        }
        if (isAbandoned || location.IsMissing)
            return false;
        // Only the node can say that the volume was never created.
        if (!ToSearch.Contains(source))
            ToSearch.Add(source);
        var copies = (_cluster.VolumeSearches.GetValueOrDefault(source)?.Found ?? new HashSet<string>())
            .Where(id => _cluster.FindNode(id) is { } other && group.TrueForAll(service => service.Spec.Fits(other)))
            .ToList();
        var otherwise = copies.Count == 0
            ? "To start without the data"
            : $"{VolumeLocation.HostnamesOf(copies, _cluster)} has another copy, which a move would replace. "
                + $"To give up the data on {home.Hostname}";
        Refuse($"services.{misfit.Key}.deploy.placement",
            $"the data of {source} is on {home.Hostname}, which does not meet the constraint {constraint}. "
            + $"Change the constraint, or move the data first: {MoveCommand(source, "NODE")}. "
            + $"{otherwise}: {PlanOptions.AbandonOption} {source}");
        return true;
    }

    private NodeTraits? Choose(List<WantedService> group, List<VolumeLocation> locations, string place)
    {
        // A user who abandons one of several unrecorded copies wants another one. Elsewhere, other copies are stale.
        var wantsCopy = locations.Exists(location => location is { Home: null, Doubt: not null });
        bool HasCopy(Node node) => locations.Exists(
            location => _cluster.VolumeSearches.GetValueOrDefault(location.Source)?.Found.Contains(node.ID) == true);
        var formerPins = group.Select(service => _cluster.FindService(service.Name)?.Spec.PinnedNode()).ToHashSet();
        // Another project's host folder is probably meant to be shared.
        var sharing = locations.Where(location => location.Source.StartsWith('/')).SelectMany(location => _cluster.UsersOf(location.Source))
            .Except(_cluster.Services).Select(service => service.Spec.PinnedNode()).ToHashSet();
        var recorded = locations.Where(location => !_abandoned.Contains(location.Source))
            .Select(location => Checks.FolderHomes.RecordOf(location.Source, _cluster)?.NodeId).ToHashSet();
        var isReplicated = locations.Exists(location => _replicated.Contains(location.Source));
        var costOn = _affinity.CostsOf(group);
        var chosen = _cluster.Nodes
            .Where(node => ClusterFacts.WhyUnavailable(node) is null && DockerLabels.NamespaceOf(node) is null)
            .Where(node => group.TrueForAll(service => service.Spec.Fits(node) && HasPlatform(service.Spec, node)))
            .Where(node => group.TrueForAll(service => (service.Home ?? node.ID) == node.ID))
            .OrderBy(node => !recorded.Contains(node.ID))
            .ThenBy(node => HasCopy(node) != wantsCopy)
            .ThenBy(node => isReplicated && !ReplicaLabels.IsHost(node.Spec.Labels))
            .ThenBy(node => node.IgnoresSubpaths() && group.Exists(service => service.Spec.HasSubpath()))
            .ThenBy(node => costOn(node).Violated)
            .ThenBy(SpareManagers.IsSpare)
            .ThenBy(node => !formerPins.Contains(node.ID))
            .ThenBy(node => !sharing.Contains(node.ID))
            .ThenBy(costOn)
            .ThenBy(node => _volumeCounts.GetValueOrDefault(node.ID))
            .ThenBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .FirstOrDefault();
        if (chosen is null)
        {
            var constraints =
                string.Join(" and ", Constraint.Of(group.SelectMany(service => service.Spec.Constraints()).Distinct()));
            var who = group.Count == 1 ? $"{group[0].Key} needs a node for its data"
                : $"{string.Join(" and ", group.Select(service => service.Key))} share data, so they must be on one node";
            Refuse(place,
                $"{who}, and none {(constraints.Length > 0 ? $"fits {constraints}" : "is available")}. See: docker node ls");
            return null;
        }
        ToSearch.AddRange(locations.Select(location => location.Source).Where(_abandoned.Contains).Except(ToSearch).ToList());
        _volumeCounts[chosen.ID] = _volumeCounts.GetValueOrDefault(chosen.ID) + locations.Count;
        return NodeTraits.Of(chosen);
    }

    private static string MoveCommand(string volume, string node) => SavedFolder.Parse(volume) is null
        ? $"skep volume move {volume} {node}"
        : $"skep volume restore {volume} --to {node}, after a backup of the stopped services";

    private static bool HasPlatform(ServiceSpec spec, Node node)
    {
        var architecture = BuildPlatform.Normalize(node.Description.Platform.Architecture);
        return spec.TaskTemplate.Placement?.Platforms is not { Count: > 0 } platforms || platforms.Exists(platform =>
            platform.Architecture.Length == 0 || BuildPlatform.Normalize(platform.Architecture) == architecture);
    }

    private VolumeStep StepOf(VolumeLocation location, NodeTraits node, List<WantedService> group, string place)
    {
        var (name, old) = (location.Source, _cluster.VolumeRecords.GetValueOrDefault(location.Source));
        var search = _cluster.VolumeSearches.GetValueOrDefault(name);
        var isAtHome = location.Home?.Id == node.Id;
        var state = location switch
        {
            { Doubt: null } and ({ Home: null } or { IsMissing: true }) => VolumeState.New,
            { Doubt: null } when isAtHome => VolumeState.Existing,
            { IsMissing: false } when isAtHome => VolumeState.OtherCopy,
            _ => search?.Found.Contains(node.Id) == true ? VolumeState.OtherCopy : VolumeState.Empty,
        };
        if (state == VolumeState.New && old is null && search is not null)
            NoteSilentNodes(name, search, group, place);
        var isKnown = old is not null || _cluster.FindNode(node.Id) is not null;
        var record = old is not null && state == VolumeState.Existing
            ? old with { NodeId = node.Id, Hostname = node.Hostname, IsHeld = false }
            : new VolumeRecord(name, isAtHome ? old?.Id ?? "" : "", node.Id, node.Hostname)
            {
                Lineage = isAtHome && old?.Doubt == VolumeDoubt.None ? old.Lineage : null,
                Generation = isAtHome && state == VolumeState.New ? old?.Generation ?? 0 : 0,
                OldCopies = old?.On(node.Id, node.Hostname).OtherHosts ?? default,
            };
        return new(name, state, node.Hostname)
        {
            OldRecord = old,
            NewRecord = isKnown ? record : null,
            MayExist = _cluster.Namespace.Length > 0,
        };
    }

    /// <summary>A drained manager has run no task, so it does not count.</summary>
    private void NoteSilentNodes(string volume, VolumeSearch search, List<WantedService> group, string place)
    {
        var silent = _cluster.Nodes.Where(node => !search.Missing.Contains(node.ID) && !SpareManagers.IsSpare(node)).ToList();
        if (silent.Count == 0 || _cluster.Namespace.Length > 0)
            return;
        var names = VolumeLocation.HostnamesOf(silent.Take(MaxNamedNodes).Select(node => node.ID), _cluster)
            + (silent.Count > MaxNamedNodes ? $" and {silent.Count - MaxNamedNodes} more" : "");
        var isExternal = group.SelectMany(service => service.Spec.Mounts())
            .Any(mount => mount.Source == volume && mount.VolumeOptions?.Labels is null);
        if (isExternal && silent.Exists(node => ClusterFacts.WhyUnavailable(node) is not null) && !_abandoned.Contains(volume))
        {
            Refuse(place,
                $"the external volume {volume} was not found, but {names} could not be checked. "
                + $"Bring the node back, or start with an empty volume: {PlanOptions.AbandonOption} {volume}");
            return;
        }
        Note(place, _cluster.Permit.Project.Length > 0
            ? $"a deployer cannot search the nodes for the volume {volume}. If it already has data, let an admin deploy first"
            : $"{names} could not be checked for the volume {volume}. If the volume has data there, do not continue");
    }

    private void NoteWriters(List<WantedService> group)
    {
        foreach (var service in group.Where(service => !service.IsJob))
        {
            if (service.Spec.TaskTemplate.WrittenSources().FirstOrDefault(service.Data.Contains) is not { } source)
                continue;
            if (service.Spec.Replicas() > 1)
                Note($"services.{service.Key}.deploy.replicas",
                    $"all {service.Spec.Replicas()} replicas run on one node and write to {source}");
            else if (service.Spec.UpdateConfig?.Order == "start-first")
                Note($"services.{service.Key}.deploy.update_config",
                    $"with start-first, the old and the new task write to {source} at the same time");
        }
    }

    /// <summary>Tasks on other nodes would start on empty copies of a volume that has its data on one.</summary>
    private void CheckPerNode(WantedService service)
    {
        var present = _cluster.FindService(service.Name)?.Spec;
        foreach (var name in service.Spec.TaskTemplate.LocalVolumes())
        {
            var (wasUser, record) =
                (present?.TaskTemplate.Sources().Contains(name) == true, _cluster.VolumeRecords.GetValueOrDefault(name));
            var isShared = Volumes.Exists(volume => volume.Name == name);
            if ((wasUser ? present!.IsPerNode() : isShared)
                || VolumeLocation.Of(name, canHaveRecord: true, _cluster).Home is not { } home)
                continue;
            // If no node fits, the first that joins would get an empty copy.
            if (_cluster.Nodes.Where(service.Spec.Fits).Select(node => node.ID).SequenceEqual([home.Id]))
                continue;
            if (!_abandoned.Contains(name))
            {
                Refuse($"services.{service.Key}.deploy",
                    $"the data of {name} is on {home.Hostname}, and tasks on other nodes would start on empty "
                    + $"volumes. To give each node its own volume: {PlanOptions.AbandonOption} {name}");
            }
            if (!isShared)
                Volumes.Add(new(name, VolumeState.Empty, "") { OldRecord = record });
        }
    }

    private void Note(string place, string text) => Findings.Add(new(place, text, IsRefusal: false));

    private void Refuse(string place, string text) => Findings.Add(new(place, text, IsRefusal: true));
}
