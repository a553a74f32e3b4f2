namespace Skep.Leader.Allocation;

/// <summary>The subnets that networks use, and the search for a free one in the default address pools.</summary>
internal sealed class SubnetTable
{
    /// <summary>The assumed prefix lengths of the nodes' networks. The second is for pools that have no room otherwise.</summary>
    private static readonly int?[] AwayFromNodes = [Docker.AddressPools.PrivateNetworkBits, NodeAddresses.Bits];

    /// <summary>More subnets than are ever freed while engines still remove the first of these networks.</summary>
    private const int MaxResting = 256;

    /// <summary>Subnets in use or resting, by their first address. If two have the same, the larger one comes first.</summary>
    private readonly List<IpPrefix> _held = [];

    /// <summary>
    /// Freed subnets, the longest resting first. An engine keeps a network until it has removed the last task from it, and refuses the tasks of another network with
    /// the same addresses. So a subnet is used again only when no other is left.
    /// </summary>
    private readonly List<IpPrefix> _resting = [];

    /// <summary>New subnets keep away from these.</summary>
    public NodeAddresses Nodes { get; } = new();

    public bool Overlaps(IpPrefix subnet) => _held.Exists(h => h.Overlaps(subnet) && !_resting.Contains(h));

    public void Take(IpPrefix subnet)
    {
        _resting.Remove(subnet);
        var at = _held.FindIndex(h => h.First > subnet.First || (h.First == subnet.First && h.Bits >= subnet.Bits));
        if (at >= 0 && _held[at] == subnet)
            return;
        _held.Insert(at < 0 ? _held.Count : at, subnet);
    }

    public void Release(IpPrefix subnet)
    {
        if (!_held.Contains(subnet) || _resting.Contains(subnet))
            return;
        _resting.Add(subnet);
        if (_resting.Count > MaxResting)
            WakeLongest();
    }

    /// <summary>Finds the lowest free subnet in the cluster's pools, without taking it. One with a node in it is the last resort.</summary>
    /// <param name="cluster">Has the pools and the usual size.</param>
    /// <param name="bits">The length of its prefix; null for the usual one.</param>
    public IpPrefix? FindFree(Wire.Cluster? cluster, int? bits = null)
    {
        while (true)
        {
            if (FindUnheld(cluster, bits, AwayFromNodes) is { } subnet)
                return subnet;
            if (_resting.Count == 0)
                return FindUnheld(cluster, bits, [null]);
            WakeLongest();
        }
    }

    private void WakeLongest()
    {
        _held.Remove(_resting[0]);
        _resting.RemoveAt(0);
    }

    private IpPrefix? FindUnheld(Wire.Cluster? cluster, int? asked, int?[] nodeBits)
    {
        var pools = new AddressPool(cluster);
        var bits = asked ?? pools.SubnetBits;
        foreach (var pool in pools.Prefixes)
        {
            if (asked < pool.Bits)
                continue;
            foreach (var distance in nodeBits)
            {
                if (FindUnheld(pool, Math.Max(bits, pool.Bits), distance) is { } subnet)
                    return subnet;
            }
        }
        return null;
    }

    /// <param name="nodeBits">The prefix length of the networks to avoid around nodes; null to ignore nodes.</param>
    private IpPrefix? FindUnheld(IpPrefix pool, int bits, int? nodeBits)
    {
        var candidate = IpPrefix.Containing(pool.IsV6, pool.First, bits);
        // The subnets are sorted by their first address, so one pass finds the first gap that is large enough.
        for (var at = 0; ;)
        {
            while (at < _held.Count && (_held[at].IsV6 != pool.IsV6 || _held[at].Last < candidate.First))
                at++;
            var obstacle = at < _held.Count && _held[at].Overlaps(candidate) ? _held[at]
                : nodeBits is null ? null
                : Nodes.FindOverlap(candidate, nodeBits.Value);
            if (obstacle is not { } found)
                return candidate;
            var last = UInt128.Max(found.Last, candidate.Last);
            if (last >= pool.Last)
                return null;
            candidate = IpPrefix.Containing(pool.IsV6, last + 1, bits);
        }
    }
}
