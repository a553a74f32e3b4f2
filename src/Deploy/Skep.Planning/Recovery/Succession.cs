namespace Skep.Planning.Recovery;

/// <summary>A host of the recovered cluster.</summary>
/// <param name="Key">Tells the hosts apart.</param>
public sealed record NewHost(string Key, string Hostname, bool IsManager);

/// <summary>Decides which new host takes the place of each lost node, with its labels and its data.</summary>
public static class Succession
{
    /// <summary>
    /// A host with the same hostname, or else a free one, of the same role if possible. When none is free, nodes share
    /// the least used host, with those of their own namespace if possible.
    /// </summary>
    /// <returns>For each lost node. The first node of a host is the one whose labels it gets.</returns>
    public static IReadOnlyList<(SavedNode Node, NewHost Host)> Of(IReadOnlyList<SavedNode> lost, IReadOnlyList<NewHost> hosts)
    {
        var pairs = new List<(SavedNode Node, NewHost Host)>();
        var (open, free) = (lost.OrderBy(node => node.IsDrained).ThenBy(node => node.Hostname, StringComparer.Ordinal).ToList(), hosts.ToList());
        Func<SavedNode, NewHost, bool>[] preferences =
            [(node, host) => node.Hostname == host.Hostname, (node, host) => node.IsManager == host.IsManager, (_, _) => true];
        foreach (var fits in preferences)
        {
            foreach (var node in open.ToList())
            {
                if (free.Find(host => fits(node, host)) is not { } host)
                    continue;
                pairs.Add((node, host));
                open.Remove(node);
                free.Remove(host);
            }
        }
        var shared = pairs.ConvertAll(pair => (pair.Host, Namespace: NamespaceOf(pair.Node)));
        var load = hosts.ToDictionary(host => host, _ => 0);
        foreach (var node in open)
        {
            var host = shared.MinBy(one => (one.Namespace != NamespaceOf(node), one.Host.Hostname != node.Hostname, load[one.Host])).Host;
            load[host]++;
            pairs.Add((node, host));
        }
        return pairs;
    }

    /// <summary>The labels that a successor takes over. The others are about the lost machine.</summary>
    public static IEnumerable<KeyValuePair<string, string>> LabelsOf(SavedNode node) => node.Labels
        .Where(label => label.Key == DockerLabels.Namespace || !label.Key.StartsWith("skep.", StringComparison.Ordinal));

    /// <summary>The same constraint, for the successor of the lost node that it names.</summary>
    /// <param name="successors">The new nodes, by the IDs of the lost ones.</param>
    public static string Redirect(string constraint, IReadOnlyList<SavedNode> lost, IReadOnlyDictionary<string, Node> successors)
    {
        if (NodeConstraint.Parse(constraint) is not var (value, isId))
            return constraint;
        if (isId)
            return successors.TryGetValue(value, out var next) ? NodeConstraint.Pin(next.ID) : constraint;
        bool IsNamed(string hostname) => hostname.Equals(value, StringComparison.OrdinalIgnoreCase);
        return !successors.Values.Any(node => IsNamed(node.Description.Hostname))
            && lost.FirstOrDefault(node => IsNamed(node.Hostname)) is { } named
            ? NodeConstraint.OnHost(successors[named.Id].Description.Hostname)
            : constraint;
    }

    private static string? NamespaceOf(SavedNode node) => node.Labels.GetValueOrDefault(DockerLabels.Namespace);
}
