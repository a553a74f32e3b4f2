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
}
