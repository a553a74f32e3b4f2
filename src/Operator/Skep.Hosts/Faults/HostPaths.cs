using System.Net;
using Skep.Hosts.Network;

namespace Skep.Hosts.Faults;

/// <summary>A network interface with one of its IPv4 addresses.</summary>
public sealed record HostDevice(string Name, IPAddress Address, long Mtu, string? Mac);

/// <summary>An entry of the ARP table.</summary>
public sealed record Neighbour(string Address, string Device, string Mac, bool IsStatic);

/// <param name="Text">As ip prints it.</param>
/// <param name="Device">Null for a route that discards packets.</param>
public sealed record KernelRoute(string Text, IPNetwork Range, string? Device, bool HasGateway);

/// <summary>A queueing discipline that delays or drops packets on purpose.</summary>
public sealed record TrafficShaper(string Device, string Text);

/// <summary>The settings of a host that decide whether its IPv4 packets get through.</summary>
public sealed record HostPaths
{
    public IReadOnlyList<HostDevice> Devices { get; init; } = [];

    /// <summary>Those of the main table, without the default route.</summary>
    public IReadOnlyList<KernelRoute> Routes { get; init; } = [];

    public IReadOnlyList<Neighbour> Neighbours { get; init; } = [];

    /// <summary>The host's ends of containers' interfaces that are in no bridge.</summary>
    public IReadOnlyList<string> Detached { get; init; } = [];

    public IReadOnlyList<TrafficShaper> Shapers { get; init; } = [];

    public IReadOnlyList<PacketRule> Rules { get; init; } = [];

    /// <summary>For <see cref="OddSettings"/>.</summary>
    public IReadOnlyList<(string Name, string Value)> Settings { get; init; } = [];

    /// <summary>Whether the policy of iptables' OUTPUT chain is DROP.</summary>
    public bool DeniesOutgoing { get; init; }

    /// <summary>Null if the host accepts incoming connections by default.</summary>
    public HostFirewall? Firewall { get; init; }

    internal static HostPaths Parse(HostOutput output) => new()
    {
        Devices = [.. output.List("devices").Select(ParseDevice).OfType<HostDevice>()],
        Routes = [.. output.List("routes").Select(ParseRoute).OfType<KernelRoute>()],
        Neighbours = [.. output.List("neighbours").Select(ParseNeighbour).OfType<Neighbour>()],
        Detached = [.. output.List("detached")],
        Shapers = [.. output.List("shapers").Select(line => new TrafficShaper(After("dev", line) ?? "", line))],
        Rules = [.. PacketRule.Parse(output)],
        Settings = [.. output.List("settings").Select(line => line.Split('=', 2)).Select(parts => (parts[0], parts[^1]))],
        DeniesOutgoing = output["policy.output"] == "DROP",
        Firewall = HostFirewall.Parse(output),
    };

    /// <param name="text">A subnet or a single address.</param>
    internal static IPNetwork? RangeOf(string text) =>
        IPNetwork.TryParse(text, out var range) ? range : IPAddress.TryParse(text, out var address) ? PortRule.RangeOf(address) : null;

    private static HostDevice? ParseDevice(string line) =>
        line.Split(' ') is [var name, var text, var mtu, .. var mac] && IPAddress.TryParse(text, out var address)
            ? new(name, address, HostOutput.Number(mtu), mac.FirstOrDefault())
            : null;

    private static Neighbour? ParseNeighbour(string line) =>
        line.Split(' ') is [var address, "dev", var device, "lladdr", var mac, .. var flags]
            ? new(address, device, mac, flags.Contains("PERMANENT"))
            : null;

    private static KernelRoute? ParseRoute(string line) =>
        line.Split(' ').Take(2).Select(RangeOf).FirstOrDefault(range => range is not null) is { } range
            ? new(line, range, After("dev", line), After("via", line) is not null)
            : null;

    private static string? After(string keyword, string line) => line.Split(' ').SkipWhile(word => word != keyword).ElementAtOrDefault(1);
}
