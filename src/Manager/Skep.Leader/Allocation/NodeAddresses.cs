namespace Skep.Leader.Allocation;

/// <summary>An index of the /24 subnets in which nodes have their IPv4 addresses. Engines do not report netmasks or routes.</summary>
internal sealed class NodeAddresses
{
    public const int Bits = 24;

    private readonly Dictionary<UInt128, int> _counts = [];
    private readonly SortedSet<UInt128> _subnets = [];

    /// <summary>Notes that a node's address has changed. Null stands for a node that is new or removed.</summary>
    public void Update(string? old, string? address)
    {
        if (old == address)
            return;
        Count(old, -1);
        Count(address, 1);
    }

    /// <summary>Finds the last network of a size that overlaps a subnet and has a node.</summary>
    /// <param name="bits">The assumed prefix length of the nodes' networks, at most <see cref="Bits"/>.</param>
    public IpPrefix? FindOverlap(IpPrefix subnet, int bits)
    {
        if (subnet.IsV6 || _subnets.Count == 0)
            return null;
        var range = IpPrefix.Containing(isV6: false, subnet.First, Math.Min(bits, subnet.Bits));
        foreach (var first in _subnets.GetViewBetween(range.First, range.Last).Reverse())
            return IpPrefix.Containing(isV6: false, first, bits);
        return null;
    }

    private void Count(string? text, int change)
    {
        if (text is null || !IpPrefix.TryParseAddress(text, out var isV6, out var address) || isV6)
            return;
        var first = IpPrefix.Containing(isV6: false, address, Bits).First;
        if ((_counts[first] = _counts.GetValueOrDefault(first) + change) > 0)
        {
            _subnets.Add(first);
            return;
        }
        _counts.Remove(first);
        _subnets.Remove(first);
    }
}
