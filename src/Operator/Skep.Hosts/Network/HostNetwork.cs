using System.Net;

namespace Skep.Hosts.Network;

/// <summary>What a host has of the mesh and the firewall. A part of <see cref="HostFacts"/>.</summary>
public sealed record HostNetwork
{
    /// <summary>The <see cref="FirewallMark"/> of a host that has the rules on disk, but not in its kernel.</summary>
    public const string Unloaded = "unloaded";

    /// <summary>Its public WireGuard key; null if it has none.</summary>
    public string? Key { get; init; }

    /// <summary>Its address in the mesh; null until it has one.</summary>
    public IPAddress? Address { get; init; }

    /// <summary>The address at which ssh has reached it; null if it has no key.</summary>
    public IPAddress? SshAddress { get; init; }

    /// <summary>That of the mesh; null until it has an address.</summary>
    public int? Mtu { get; init; }

    /// <summary>The <see cref="Mesh.Mark"/> of its peers; null while the interface is down.</summary>
    public string? Mark { get; init; }

    public IReadOnlyList<MeshPeer> Peers { get; init; } = [];

    /// <summary>The <see cref="Firewall.Mark"/> of its rules; null if it has none.</summary>
    public string? FirewallMark { get; init; }

    /// <summary>By key: the address that a peer's last packet came from, or else the configured one. Only managers list them.</summary>
    public IReadOnlyDictionary<string, IPAddress> Endpoints { get; init; } = new Dictionary<string, IPAddress>();

    /// <summary>Whether it has a key, but nothing that restarts a dead tunnel.</summary>
    public bool LacksWatchdog { get; init; }

    /// <summary>Null if the host accepts incoming connections by default.</summary>
    public HostFirewall? HostFirewall { get; init; }

    /// <summary>By address: the MTU of the device that has it.</summary>
    public IReadOnlyDictionary<string, int> DeviceMtus { get; init; } = new Dictionary<string, int>();

    internal static HostNetwork Parse(HostOutput output) => new()
    {
        Key = output["mesh-key"] is { } key && MeshPeer.IsKey(key) ? key : null,
        Address = IPAddress.TryParse(output.Items("mesh-self").FirstOrDefault(), out var address) ? address : null,
        SshAddress = IPAddress.TryParse(output["ssh-address"], out var reached) ? reached : null,
        Mtu = HostOutput.Count(output.Items("mesh-self").ElementAtOrDefault(1)),
        Mark = output["mesh-mark"],
        Peers = [.. output.Items("mesh-peers", ';').Select(MeshPeer.Parse).OfType<MeshPeer>()],
        FirewallMark = output["firewall"],
        Endpoints = output.Items("mesh-endpoints", ';').Select(peer => peer.Split(' '))
            .Where(peer => peer is [_, var endpoint] && IPEndPoint.TryParse(endpoint, out _))
            .DistinctBy(peer => peer[0]).ToDictionary(peer => peer[0], peer => IPEndPoint.Parse(peer[1]).Address),
        LacksWatchdog = output.Has("mesh-watchdog"),
        HostFirewall = HostFirewall.Parse(output),
        DeviceMtus = output.Items("mtus").Select(device => device.Split(':'))
            .Where(device => device is [_, var mtu] && HostOutput.Count(mtu) is not null)
            .DistinctBy(device => device[0]).ToDictionary(device => device[0], device => HostOutput.Count(device[1])!.Value),
    };
}
