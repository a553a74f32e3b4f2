using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Skep.Docker;

/// <summary>Chooses IPv4 addresses for overlay networks that the hosts do not use.</summary>
public static class AddressPools
{
    /// <summary>A host's subnet is usually part of a private network of this size, which its routes do not show.</summary>
    public const int PrivateNetworkBits = 16;

    private static readonly IPNetwork StockPool = IPNetwork.Parse("10.0.0.0/8");

    /// <summary>Where the stock pool's first 256 networks go.</summary>
    private static readonly IPNetwork StockStart = IPNetwork.Parse("10.0.0.0/16");

    /// <summary>The one private /16 outside of 10.0.0.0/8 that engines do not use for their bridges.</summary>
    private static readonly IPNetwork Fallback = IPNetwork.Parse("172.16.0.0/16");

    /// <summary>The default address pools for a new cluster; empty if the stock pool will do.</summary>
    /// <param name="hosts">The hosts' addresses and routes.</param>
    public static IReadOnlyList<IPNetwork> Choose(IEnumerable<IPNetwork> hosts)
    {
        var used = hosts.Where(IsSpecific).Distinct().ToList();
        if (!used.Exists(network => Overlap(network, StockStart)))
            return [];
        if (LargestFreeBlock(used) is { } block)
            return [block];
        // All of 10.0.0.0/8 is routed. A part of it without known hosts is the last resort.
        List<IPNetwork> pools = used.Exists(network => Overlap(network, Fallback)) ? [] : [Fallback];
        if (LargestFreeBlock(used.FindAll(network => network.PrefixLength >= PrivateNetworkBits)) is { } routed)
            pools.Add(routed);
        return pools;
    }

    /// <summary>A subnet away from the hosts that no overlay network has; null if there is none.</summary>
    public static IPNetwork? FindSubnet(int bits, IReadOnlyList<IPNetwork> hosts, IReadOnlyList<IPNetwork> overlays)
    {
        var taken = hosts.Where(network => IsSpecific(network) && network.PrefixLength >= PrivateNetworkBits)
            .Select(network => Containing(network.BaseAddress, PrivateNetworkBits))
            .Distinct()
            .Concat(overlays)
            .ToList();
        // With the start of the stock pool ruled out, the choice also avoids every wider route.
        return Choose([StockStart, .. hosts])
            .SelectMany(pool => Split(pool, bits))
            .Cast<IPNetwork?>()
            .FirstOrDefault(subnet => !taken.Exists(network => Overlap(network, subnet!.Value)));
    }

    /// <summary>Free subnets from the end of a cluster's pools, where the managers allocate last. None takes over an eighth of its pool.</summary>
    /// <param name="pools">Empty for the stock pool.</param>
    public static IEnumerable<IPNetwork> LastSubnets(IReadOnlyList<IPNetwork> pools, int bits, IReadOnlyList<IPNetwork> hosts, IReadOnlyList<IPNetwork> overlays)
    {
        const int DefaultBits = 24;
        var taken = hosts.Select(host => Containing(host.BaseAddress, PrivateNetworkBits)).Distinct().Concat(overlays).ToList();
        return pools.DefaultIfEmpty(StockPool).Reverse()
            .SelectMany(pool => Math.Max(bits, pool.PrefixLength + 3) is var size and < DefaultBits ? Split(pool, size).Reverse() : [])
            .Where(subnet => !taken.Exists(network => Overlap(network, subnet)));
    }

    /// <summary>Reads addresses and subnets such as 10.0.0.1 and 10.0.0.1/24. Other words are left out.</summary>
    public static IEnumerable<IPNetwork> Parse(IEnumerable<string> words)
    {
        foreach (var parts in words.Select(word => word.Split('/')))
        {
            if (IPAddress.TryParse(parts[0], out var address) && address.AddressFamily == AddressFamily.InterNetwork
                && byte.TryParse(parts.Length > 1 ? parts[1] : "32", out var bits) && bits <= 32)
                yield return Containing(address, bits);
        }
    }

    /// <summary>False for default routes, and for the halves of one that VPNs add.</summary>
    public static bool IsSpecific(IPNetwork network) => network.PrefixLength >= StockPool.PrefixLength;

    public static bool Overlap(IPNetwork one, IPNetwork other) => one.Contains(other.BaseAddress) || other.Contains(one.BaseAddress);

    private static IPNetwork? LargestFreeBlock(List<IPNetwork> used) => Enumerable
        .Range(StockPool.PrefixLength, PrivateNetworkBits - StockPool.PrefixLength + 1)
        .SelectMany(bits => Split(StockPool, bits))
        .Cast<IPNetwork?>()
        .FirstOrDefault(block => !used.Exists(network => Overlap(network, block!.Value)));

    private static IEnumerable<IPNetwork> Split(IPNetwork pool, int bits) => Enumerable
        .Range(0, bits < pool.PrefixLength ? 0 : 1 << (bits - pool.PrefixLength))
        .Select(index => At(NumberOf(pool.BaseAddress) + ((uint)index << (32 - bits)), bits));

    private static IPNetwork Containing(IPAddress address, int bits) =>
        At(bits == 0 ? 0 : NumberOf(address) >> (32 - bits) << (32 - bits), bits);

    private static uint NumberOf(IPAddress address) => BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes());

    private static IPNetwork At(uint first, int bits)
    {
        Span<byte> bytes = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, first);
        return new(new IPAddress(bytes), bits);
    }
}
