using Skep.Leader.Allocation;
using Skep.View;

namespace Skep.Api.Swarm.View;

/// <summary>Finds who holds the addresses that have run out.</summary>
internal static class AddressHolders
{
    /// <returns>Null if the pool has a subnet left. A namespace does not see all networks, so it cannot tell.</returns>
    public static FullPool? OfPool(ClusterState state)
    {
        var pool = new AddressPool(state.Cluster);
        var allocated = state.Networks.Values.Where(NetworkKinds.IsAllocatedOverlay).ToList();
        return state.IsPart || allocated.Count == 0 || pool.TakenBy(allocated) < pool.Size
            ? null
            : new(pool.ToString(), pool.HoldersFor(new(), allocated));
    }

    /// <summary>The addresses that each project, or service without one, has in a network.</summary>
    public static IEnumerable<KeyValuePair<string, long>> OfNetwork(ClusterState state, string networkId) => state.Services.Values
        .Where(service => AddressUse.Of(service).Any(use => use.NetworkId == networkId)
            || NetworkKinds.Of(service.Spec).Any(use => use.Target == networkId))
        .AggregateBy(service => AddressPool.HolderOf(new(), "service", service.Spec.Annotations), 0L, (sum, service) => sum
            + AddressUse.Of(service).Count(use => use.NetworkId == networkId)
            + state.Tasks.OfService(service.Id).SelectMany(AddressUse.Of).Count(use => use.NetworkId == networkId));
}
