using System.Net;

namespace Skep.Hosts.Network;

/// <summary>What a host has of the mesh and the firewall. A part of <see cref="HostFacts"/>.</summary>
public sealed record HostNetwork
{
    /// <summary>The <see cref="FirewallMark"/> of a host that has the rules on disk, but not in its kernel.</summary>
    public const string Unloaded = "unloaded";

    /// <summary>A mark counts only while the interface or the table is there, and will be after a reboot. Only managers list the peers.</summary>
    public const string Script = $$"""
        wireguard={{MeshScripts.Files}}
        if [ -s $wireguard.key ]; then
            echo "mesh-key=$(wg pubkey <$wireguard.key 2>/dev/null)"
            echo "mesh-self=$(sed -n 's/^# self //p' $wireguard.conf 2>/dev/null)"
            ! wg show {{Mesh.Device}} public-key >/dev/null 2>&1 || ! systemctl is-enabled --quiet wg-quick@{{Mesh.Device}} ||
                ! {{MeshScripts.IsAsWritten}} || echo "mesh-mark=$(cat $wireguard.mark 2>/dev/null)"
            ! command -v skepd >/dev/null || echo "mesh-peers=$(sed -n 's/^# peer //p' $wireguard.conf 2>/dev/null | tr '\n' ';')"
            ! command -v skepd >/dev/null || echo "mesh-endpoints=$(wg show {{Mesh.Device}} endpoints 2>/dev/null | tr '\t\n' ' ;')"
            systemctl is-enabled --quiet {{MeshScripts.Watchdog}} 2>/dev/null || echo mesh-watchdog=none
        fi
        if [ -e {{FirewallScripts.Rules}} ]; then
            echo "firewall=$(PATH=$PATH:/usr/sbin:/sbin nft -t list table inet skep >/dev/null 2>&1 &&
                systemctl is-enabled --quiet skep-firewall && sha256sum <{{FirewallScripts.Rules}} | cut -d' ' -f1 || echo {{Unloaded}})"
        fi
        echo "mtus=$(ip -o -4 addr show scope global 2>/dev/null | while read -r _ device _ address _; do printf '%s:%s ' "${address%/*}" "$(cat "/sys/class/net/$device/mtu" 2>/dev/null)"; done)"
        {{HostFirewallScripts.Inspect}}
        """;

    /// <summary>Its public WireGuard key; null if it has none.</summary>
    public string? Key { get; init; }

    /// <summary>Its address in the mesh; null until it has one.</summary>
    public IPAddress? Address { get; init; }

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

    /// <param name="value">Gives what the script printed for a key.</param>
    internal static HostNetwork Parse(Func<string, string?> value)
    {
        static int? Number(string? text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
        var self = value("mesh-self")?.Split(' ') ?? [];
        return new()
        {
            Key = value("mesh-key") is { } key && MeshPeer.IsKey(key) ? key : null,
            Address = IPAddress.TryParse(self.ElementAtOrDefault(0), out var address) ? address : null,
            Mtu = Number(self.ElementAtOrDefault(1)),
            Mark = value("mesh-mark"),
            Peers = [.. (value("mesh-peers") ?? "").Split(';').Select(MeshPeer.Parse).OfType<MeshPeer>()],
            FirewallMark = value("firewall"),
            Endpoints = (value("mesh-endpoints") ?? "").Split(';').Select(peer => peer.Split(' '))
                .Where(peer => peer is [_, var endpoint] && IPEndPoint.TryParse(endpoint, out _))
                .DistinctBy(peer => peer[0]).ToDictionary(peer => peer[0], peer => IPEndPoint.Parse(peer[1]).Address),
            LacksWatchdog = value("mesh-watchdog") is not null,
            HostFirewall = HostFirewall.Parse(value),
            DeviceMtus = (value("mtus") ?? "").Split(' ').Select(device => device.Split(':'))
                .Where(device => device is [_, var mtu] && Number(mtu) is not null)
                .DistinctBy(device => device[0]).ToDictionary(device => device[0], device => Number(device[1])!.Value),
        };
    }
}
