using System.Net;
using System.Net.Sockets;

namespace Skep.Hosts.Network;

/// <summary>Incoming traffic that a host's own firewall must accept.</summary>
/// <param name="Protocol">tcp, udp or esp.</param>
/// <param name="Ports">In ascending order; empty for esp.</param>
/// <param name="Source">Null for anywhere.</param>
public sealed record PortRule(string Protocol, IReadOnlyList<int> Ports, IPNetwork? Source = null)
{
    /// <summary>Whether the traffic arrives on the mesh's interface.</summary>
    public bool IsInMesh { get; init; }

    internal bool IsIPv6 => Source?.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6;

    internal string PortList => string.Join(',', Ports);

    /// <summary>A single address has no prefix length.</summary>
    internal string SourceText => Source is not { } source ? "anywhere"
        : source == RangeOf(source.BaseAddress) ? $"{source.BaseAddress}"
        : $"{source}";

    internal static IPNetwork RangeOf(IPAddress address) => new(address, address.GetAddressBytes().Length * 8);

    /// <summary>For example "7946/tcp, 7946/udp from 10.0.0.2, 10.0.0.3; 80/tcp from anywhere".</summary>
    public static string Describe(IEnumerable<PortRule> rules) => string.Join("; ", rules
        .GroupBy(rule => rule.IsInMesh ? "the mesh" : rule.SourceText)
        .GroupBy(source => string.Join(", ", source.SelectMany(rule => rule.Names())), source => source.Key)
        .Select(ports => $"{ports.Key} from {Amounts.Shorten([.. ports])}"));

    private IEnumerable<string> Names() => Ports.Select(port => $"{port}/{Protocol}").DefaultIfEmpty(Protocol.ToUpperInvariant());
}
