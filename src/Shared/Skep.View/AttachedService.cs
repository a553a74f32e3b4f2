using Skep.Docker;
using Skep.Routes;

namespace Skep.View;

/// <summary>A service and its networks: all that its routes depend on, from either kind of manager.</summary>
/// <param name="Networks">The ID of each, or its name, and the service's aliases there.</param>
/// <param name="Search">Its DNS search domains.</param>
public sealed record AttachedService(
    EdgeService Service, IEnumerable<(string Target, IReadOnlyList<string> Aliases)> Networks, IEnumerable<string> Search)
{
    /// <param name="networks">Their names, by ID.</param>
    /// <param name="configs">The labels of the proxy's configs.</param>
    /// <param name="findsNamesakes">False for a namespace other than the reader's own.</param>
    public static Addresses AddressesOf(
        IReadOnlyList<AttachedService> services, IReadOnlyDictionary<string, string> networks,
        IEnumerable<IReadOnlyDictionary<string, string>?> configs, DateTimeOffset now, bool findsNamesakes = true)
    {
        string NameOf(string target) => networks.GetValueOrDefault(target, target);
        var routed =
            from one in services
            where Addresses.AreIn(one.Service.Labels)
            select one.Service with { IsReachable = one.Networks.Any(network => EdgeNames.IsServiceNetwork(NameOf(network.Target))) };
        var uses =
            from one in services
            from network in one.Networks
            select new NetworkUse(one.Service.Id, one.Service.Name, one.Service.Labels.GetValueOrDefault(DockerLabels.Stack),
                network.Target, network.Aliases, one.Search.Contains(NameOf(network.Target)));
        var shared = networks.Where(network => network.Value == EdgeNames.Network).Select(network => network.Key).ToHashSet();
        return new(routed, configs, now, findsNamesakes ? Namesakes.Of(uses, shared) : null);
    }
}
