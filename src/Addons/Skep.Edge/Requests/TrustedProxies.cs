using System.Net;
using Skep.Routes;

namespace Skep.Edge.Requests;

/// <summary>Decides which addresses say who the client is.</summary>
/// <param name="gateways">Docker relays IPv6 and local clients from the address of its bridge, so behind it can be anybody.</param>
internal sealed class TrustedProxies(IReadOnlyList<IPNetwork> ranges, IReadOnlyList<IPAddress> gateways)
{
    public bool Trusts(IPAddress? peer) => ranges.Count > 0 && peer is not null && IsIn(ranges, peer);

    public bool IsUnknown(IPAddress client) => gateways.Contains(Unmapped(client));

    /// <summary>A gateway is only in a range that names it alone, or everybody.</summary>
    public bool IsIn(IReadOnlyList<IPNetwork> allowed, IPAddress client) =>
        AddressRange.Contain(IsUnknown(client) ? [.. allowed.Where(range => range.PrefixLength is 0 or 32)] : allowed, client);

    /// <summary>The last address that no trusted proxy has. Those before it are the client's own words.</summary>
    /// <returns>Null if that is no address.</returns>
    public IPAddress? ClientOf(IReadOnlyList<string> forwardedFor, IPAddress peer)
    {
        IPAddress? client = peer;
        for (var at = forwardedFor.Count - 1; at >= 0 && Trusts(client); at--)
            client = Parse(forwardedFor[at]);
        return client;
    }

    /// <summary>Some load balancers add the port.</summary>
    public static IPAddress? Parse(string text) => IPEndPoint.TryParse(text, out var parsed) ? Unmapped(parsed.Address) : null;

    public static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
