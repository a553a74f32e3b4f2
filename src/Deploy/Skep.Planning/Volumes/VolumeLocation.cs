using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Where the data of a volume or host folder is now, by its record, its services and the nodes' answers.</summary>
internal sealed record VolumeLocation(string Source)
{
    /// <summary>The node with the current copy; null if there is none, or no single one.</summary>
    public NodeTraits? Home { get; init; }

    /// <summary>Why the current copy is in doubt, and what the user can do; null if it is not.</summary>
    public string? Doubt { get; init; }

    /// <summary>Whether tasks run on several nodes, each on a copy of its own.</summary>
    public bool IsSpread { get; init; }

    /// <summary>Whether the recorded node has answered that it has no such volume.</summary>
    public bool IsMissing { get; init; }

    /// <summary>Whether only the nodes can confirm it.</summary>
    public bool NeedsSearch { get; init; }

    /// <param name="canHaveRecord">False for host folders, and for volumes with driver options.</param>
    public static VolumeLocation Of(string source, bool canHaveRecord, ClusterFacts cluster)
    {
        var users = cluster.UsersOf(source).Where(service => !service.Spec.IsPerNode());
        // Many projects mount the same host folder, each on its own node.
        users = canHaveRecord ? users.ToList() : users.Where(cluster.Services.Contains).ToList();
        var started = users.SelectMany(service => cluster.Tasks[service.ID])
            .Where(task => task.HasStarted() && task.Spec.Uses(source))
            .ToList();
        var active = started.Where(task => task.IsWanted() && !task.HasEnded()).Select(task => task.NodeID).Distinct().ToList();
        if (canHaveRecord && cluster.VolumeRecords.GetValueOrDefault(source) is { } record)
        {
            // A task that is about to start may create the volume just after its node has denied having it.
            var starting = users.SelectMany(service => cluster.Tasks[service.ID])
                .Where(task => !task.HasEnded() && task.Spec.Uses(source));
            var isUsedThere = started.Concat(starting).Any(task => task.NodeID == record.NodeId);
            return OfRecord(record, active, isUsedThere, cluster);
        }

        var nodes = active.Count > 0
            ? active
            : [.. users.Select(service => service.Spec.PinnedNode()).OfType<string>().Distinct()];
        if (nodes.Count == 0 && started.MaxBy(task => task.CreatedAt?.ToDateTimeOffset()) is { } last)
            nodes = [last.NodeID];
        if (nodes.Count > 0)
            return OfNodes(source, nodes, cluster) with { IsSpread = nodes.Count > 1 };
        if (!canHaveRecord)
            return new(source);
        var search = OldCopies.SearchOf(source, cluster);
        var found = OfNodes(source, [.. search?.Found ?? new HashSet<string>()], cluster) with { NeedsSearch = true };
        return search?.AreOld == true ? found with { Doubt = OldCopies.Explain(source, search.Found, cluster) } : found;
    }

    /// <summary>Where the last release that mounted a host folder had it, for when no service tells.</summary>
    public static VolumeLocation OfReleases(string source, ClusterFacts cluster)
    {
        var last = cluster.Releases.All.Where(release => release.Outcome == Releases.Release.Succeeded)
            .SelectMany(release => release.Content?.Services ?? [])
            .LastOrDefault(service => service.Data.Contains(source));
        return OfNodes(source, last?.BindNode is { } node ? [node] : [], cluster);
    }

    public static string HostnamesOf(IEnumerable<string> ids, ClusterFacts cluster) =>
        string.Join(", ", ids.Select(id => cluster.FindNode(id)?.Description.Hostname ?? id).Order(StringComparer.Ordinal));

    private static VolumeLocation OfNodes(string source, List<string> nodes, ClusterFacts cluster) => nodes switch
    {
        [] => new(source),
        [var id] => new(source) { Home = cluster.FindNode(id) is { } node ? NodeTraits.Of(node) : new NodeTraits(id, id) },
        _ => new(source)
        {
            Doubt = $"{HostnamesOf(nodes, cluster)} each have a copy of {source}, and nothing records which one is current. "
                + "Skep deletes none of them. "
                + $"Choose one with the constraint node.hostname==NODE, and add {PlanOptions.AbandonOption} {source}",
        },
    };

    private static VolumeLocation OfRecord(VolumeRecord record, List<string> active, bool wasUsedThere, ClusterFacts cluster)
    {
        var (name, search) = (record.Volume, cluster.VolumeSearches.GetValueOrDefault(record.Volume));
        var node = cluster.FindNode(record.NodeId);
        // The leader knows which copy is current, and the nodes' plain volumes say nothing of it.
        if (record.IsReplicated)
            (active, wasUsedThere) = ([], true);
        var rejoined = record.IsReplicated || node?.Status.State == NodeState.Ready ? null : RejoinedHost(record, node, cluster);
        if (rejoined is not null && search?.Found.Contains(rejoined.ID) == true)
            node = rejoined;
        var location = new VolumeLocation(name)
        {
            Home = node is null ? new NodeTraits(record.NodeId, record.Hostname) : NodeTraits.Of(node),
            NeedsSearch = rejoined is not null || (!wasUsedThere && node?.Status.State == NodeState.Ready),
        };
        var (home, hostname) = (location.Home!.Value.Id, location.Home.Value.Hostname);
        // Its services wait anyway while the node is down. ReturnChecks knows whether a plan uses storage that was left.
        if (record.Doubt != VolumeDoubt.Left && node?.Status.State == NodeState.Ready
            && DoubtText.Of(record.ForAdmins(cluster.Namespace)) is { } doubt)
            return location with { Doubt = $"{doubt}" };
        if (record.IsImporting)
        {
            return location with
            {
                Doubt = $"the import into {name} has not finished. Wait for it, or repeat it: skep volume import {name} FOLDER. "
                    + $"To use the incomplete data: {PlanOptions.AbandonOption} {name}",
            };
        }
        if (record.IsRestoring)
        {
            return location with
            {
                Doubt = $"a restore of {name} has not finished. Wait for it, or repeat it with the same options: skep volume restore {name}. "
                    + $"To use the incomplete data: {PlanOptions.AbandonOption} {name}",
            };
        }
        if (active.Where(id => id != home).ToList() is [_, ..] strays)
        {
            return location with
            {
                Doubt = $"{name} is recorded on {hostname}, but a service runs on another copy on {HostnamesOf(strays, cluster)}. "
                    + $"To keep using that copy: skep volume forget {name}. "
                    + $"To return to the copy on {hostname}: {PlanOptions.AbandonOption} {name}",
            };
        }
        if (wasUsedThere || search?.Missing.Contains(home) != true)
            return location;
        return location with
        {
            IsMissing = true,
            Doubt = search.Found.Count == 0 ? null
                : $"{name} is no longer on {hostname}, and the copy on {HostnamesOf(search.Found, cluster)} may be stale. "
                    + $"To use that copy: skep volume forget {name} (deletes no data), and deploy again. "
                    + $"To start empty: {PlanOptions.AbandonOption} {name}",
        };
    }

    /// <summary>A host that leaves the cluster and joins again has a new node ID.</summary>
    private static Node? RejoinedHost(VolumeRecord record, Node? former, ClusterFacts cluster) => cluster.Nodes
        .Where(node => node.Description.Hostname == record.Hostname && node.Status.State == NodeState.Ready)
        .Where(node => !(node.CreatedAt?.ToDateTimeOffset() < former?.CreatedAt?.ToDateTimeOffset()))
        .ToList() is [var only] ? only : null;
}
