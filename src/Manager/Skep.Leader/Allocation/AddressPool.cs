using System.Globalization;
using Skep.Wire;

namespace Skep.Leader.Allocation;

/// <summary>The cluster's default address pools, from which networks get their subnets. Sizes count addresses.</summary>
public sealed class AddressPool(Cluster? cluster)
{
    private const int MaxNamedHolders = 3;

    private static readonly string[] s_stockPool = ["10.0.0.0/8"];

    internal IReadOnlyList<IpPrefix> Prefixes { get; } =
    [
        .. (cluster is { DefaultAddressPool.Count: > 0 } ? cluster.DefaultAddressPool : (IEnumerable<string>)s_stockPool)
            .Select(text => IpPrefix.TryParse(text, out var pool) ? pool : (IpPrefix?)null).OfType<IpPrefix>(),
    ];

    /// <summary>The prefix length of a network that asks for none.</summary>
    public int SubnetBits => cluster is { SubnetSize: > 0 } ? (int)cluster.SubnetSize : 24;

    public double Size => Prefixes.Sum(pool => (double)pool.Size);

    public double SubnetSize => Math.Pow(2, 32 - SubnetBits);

    /// <summary>
    /// How much of the pools the networks have, or ask for. A small subnet counts as the one of the default size around it,
    /// which no other network can get.
    /// </summary>
    public double TakenBy(IEnumerable<Network> networks)
    {
        var (blocks, unplaced) = (new HashSet<IpPrefix>(), 0.0);
        foreach (var network in networks.Where(network => !NetworkKinds.IsNodeLocalDriver(NetworkKinds.DriverOf(network))))
        {
            var configs = (network.Ipam ?? network.Spec.Ipam)?.Configs ?? [];
            foreach (var text in configs.Select(config => config.Subnet).DefaultIfEmpty(""))
            {
                if (!IpPrefix.TryParse(text, out var subnet))
                    unplaced += SubnetSize;
                else if (subnet.IsAnySubnet)
                    unplaced += (double)subnet.Size;
                else
                    blocks.Add(IpPrefix.Containing(subnet.IsV6, subnet.First, Math.Min(subnet.Bits, SubnetBits)));
            }
        }
        return unplaced + blocks.Sum(block => Prefixes.Where(block.Overlaps).Sum(pool => (double)UInt128.Min(pool.Size, block.Size)));
    }

    /// <summary>Names the projects and networks that have the most, as far as the asker's namespace may know them.</summary>
    public string HoldersFor(Annotations asker, IEnumerable<Network> networks) => string.Join(", ", networks
        .GroupBy(network => HolderOf(asker, "network", network.Spec.Annotations), (name, held) => (Name: name, Taken: TakenBy(held)))
        .Where(holder => holder.Taken > 0)
        .OrderByDescending(holder => holder.Taken).ThenBy(holder => holder.Name, StringComparer.Ordinal).Take(MaxNamedHolders)
        .Select(holder => string.Create(CultureInfo.InvariantCulture, $"{holder.Name} has {100 * holder.Taken / Size:0}%")));

    public override string ToString() => string.Join(", ", Prefixes);

    /// <summary>Names whom the addresses of a network or service count for, as far as the asker's namespace may know that.</summary>
    /// <param name="kind">Network or service, for one that belongs to no project.</param>
    public static string HolderOf(Annotations asker, string kind, Annotations held) =>
        !Control.Names.Sees(asker, held) ? "the rest of the cluster"
        : held.Namespace != asker.Namespace ? $"namespace {held.Namespace}"
        : Permissions.ProjectLabel.Of(held) is { } project ? $"project {project}"
        : $"{kind} {FullName.Short(held.Name)}";
}
