using System.Globalization;
using Skep.Wire;

namespace Skep.Leader.Allocation;

/// <summary>The cluster's default address pools, from which networks get their subnets. Sizes count addresses.</summary>
internal sealed class AddressPool(Cluster? cluster)
{
    private const int MaxNamedHolders = 3;

    private static readonly string[] s_stockPool = ["10.0.0.0/8"];

    public IReadOnlyList<IpPrefix> Prefixes { get; } =
    [
        .. (cluster is { DefaultAddressPool.Count: > 0 } ? cluster.DefaultAddressPool : (IEnumerable<string>)s_stockPool)
            .Select(text => IpPrefix.TryParse(text, out var pool) ? pool : (IpPrefix?)null).OfType<IpPrefix>(),
    ];

    /// <summary>The prefix length of a network that asks for none.</summary>
    public int SubnetBits => cluster is { SubnetSize: > 0 } ? (int)cluster.SubnetSize : 24;

    public double Size => Prefixes.Sum(pool => (double)pool.Size);

    public double SubnetSize => Math.Pow(2, 32 - SubnetBits);

    /// <summary>How much of the pools a network has, or asks for.</summary>
    public double TakenBy(IPAMOptions? ipam) => ipam is not { Configs.Count: > 0 } ? SubnetSize : ipam.Configs.Sum(config =>
        !IpPrefix.TryParse(config.Subnet, out var subnet) ? SubnetSize
        : subnet.IsAnySubnet ? (double)subnet.Size
        : Prefixes.Where(subnet.Overlaps).Sum(pool => (double)UInt128.Min(pool.Size, subnet.Size)));

    /// <summary>Names the projects and networks that have the most, as far as the asker's namespace may know them.</summary>
    public string HoldersFor(Annotations asker, IEnumerable<Network> networks) => string.Join(", ", networks
        .Where(network => network.Ipam is { Configs.Count: > 0 })
        .GroupBy(network => HolderOf(asker, network.Spec.Annotations), network => TakenBy(network.Ipam))
        .OrderByDescending(holder => holder.Sum()).ThenBy(holder => holder.Key, StringComparer.Ordinal).Take(MaxNamedHolders)
        .Select(holder => string.Create(CultureInfo.InvariantCulture, $"{holder.Key} has {100 * holder.Sum() / Size:0}%")));

    public override string ToString() => string.Join(", ", Prefixes);

    private static string HolderOf(Annotations asker, Annotations network) =>
        !Control.Names.Sees(asker, network) ? "the rest of the cluster"
        : network.Namespace != asker.Namespace ? $"namespace {network.Namespace}"
        : network.Label(Docker.DockerLabels.Stack) is { } project ? $"project {FullName.Short(project)}"
        : $"network {FullName.Short(network.Name)}";
}
