using Skep.Routes;

namespace Skep.View;

/// <summary>A service and its networks: all that its routes depend on, from either kind of manager.</summary>
/// <param name="Networks">The ID of each, or its name.</param>
public sealed record AttachedService(EdgeService Service, IEnumerable<string> Networks)
{
    /// <param name="networks">Their names, by ID.</param>
    /// <param name="configs">The labels of the proxy's configs.</param>
    public static Addresses AddressesOf(
        IReadOnlyList<AttachedService> services, IReadOnlyDictionary<string, string> networks,
        IEnumerable<IReadOnlyDictionary<string, string>?> configs, DateTimeOffset now)
    {
        string NameOf(string target) => networks.GetValueOrDefault(target, target);
        var routed =
            from one in services
            where Addresses.AreIn(one.Service.Labels)
            select one.Service with { IsReachable = one.Networks.Any(network => EdgeNames.IsServiceNetwork(NameOf(network))) };
        return new(routed, configs, now);
    }
}
