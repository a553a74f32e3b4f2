namespace Skep.Planning.Volumes;

/// <summary>The old copies of a volume whose current copy was deleted. Only admins can find them on the nodes.</summary>
internal static class OldCopies
{
    /// <summary>The nodes' answers about a volume without a record, with what skep volume rm has remembered of the others.</summary>
    public static VolumeSearch? SearchOf(string volume, ClusterFacts cluster)
    {
        var search = cluster.VolumeSearches.GetValueOrDefault(volume);
        var hosts = cluster.StorageRecords.GetValueOrDefault(volume)?.OldCopies.Names ?? [];
        var remembered = cluster.Nodes
            .Where(node => hosts.Contains(node.Description.Hostname) && ClusterFacts.WhyUnavailable(node) is null)
            .Select(node => node.ID).Where(id => search?.Missing.Contains(id) != true).ToHashSet();
        return remembered.Count == 0 || search?.AreOld is not null || search?.Found.IsSubsetOf(remembered) == false
            ? search
            : new(remembered, search?.Missing ?? new HashSet<string>()) { AreOld = true };
    }

    /// <param name="nodes">The IDs of those with an old copy.</param>
    public static string Explain(string volume, IReadOnlySet<string> nodes, ClusterFacts cluster)
    {
        var (hosts, name) = (VolumeLocation.HostnamesOf(nodes, cluster), NamespaceVolumes.In(cluster.Namespace, volume));
        var decider = cluster.Permit.IsConfined ? "An admin must decide. " : "";
        return nodes.Count == 1
            ? $"{hosts} has only an old copy of {volume}, from before a move or restore. {decider}"
                + $"To use it: skep volume use {name} {hosts}. To start empty: skep volume rm {name} --node {hosts}"
            : $"{hosts} have only old copies of {volume}, from before a move or restore. {decider}"
                + $"To use one: skep volume use {name} NODE. To start empty, delete each: skep volume rm {name} --node NODE";
    }
}
