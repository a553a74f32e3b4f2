using System.Net;
using System.Net.Sockets;
using Skep.Hosts.Network;
using YamlDotNet.RepresentationModel;

namespace Skep.Hosts;

public static partial class ClusterFile
{
    private static ClusterSpec WithNetwork(ClusterSpec spec, Dictionary<string, YamlNode> root, Func<string, bool?> flag, Reader reader)
    {
        var mesh = root.GetValueOrDefault("wireguard") is { } given ? MeshOf(given, reader) : null;
        List<IPNetwork> Ranges(string name) =>
            root.GetValueOrDefault(name) is { } ranges ? [.. reader.List(ranges).Select(range => RangeOf(range, reader))] : [];
        spec = spec with
        {
            Mesh = mesh,
            // VXLAN listens on every address, so without the firewall strangers could send into the mesh's networks.
            HasFirewall = flag("firewall") ?? mesh is not null,
            RemovesFirewall = flag("firewall") == false,
            Allow = Ranges("allow"),
            AllowUntrusted = Ranges("allow-untrusted"),
            OpensPorts = flag("open-ports"),
            EncryptsOverlays = flag("encrypt-overlays"),
            UsesPrivateNetwork = flag("private-network"),
        };
        if (spec.HasStockManagers && (mesh is not null ? "wireguard" : spec.EncryptsOverlays == true ? "encrypt-overlays" : null) is { } key)
            throw reader.Wrong(root[key], $"{key} needs Skep's managers: Docker's built-in managers have no defaults "
                + $"for new networks. Remove {key}, or migrate: skep cluster adopt");
        return spec is { Allow.Count: > 0, HasFirewall: false } && !root.ContainsKey("firewall")
            ? throw reader.Wrong(root["allow"], "allow has no effect without 'firewall: true'")
            : spec;
    }

    private static IPNetwork? MeshOf(YamlNode node, Reader reader) => reader.Text(node) switch
    {
        "true" or "True" or "TRUE" => Mesh.DefaultSubnet,
        "false" or "False" or "FALSE" => null,
        var text when IPNetwork.TryParse(text, out var subnet)
            && subnet is { BaseAddress.AddressFamily: AddressFamily.InterNetwork, PrefixLength: >= 12 and <= 24 } => subnet,
        var text => throw reader.Wrong(node, $"wireguard must be true, false, or an IPv4 subnet from /12 to /24, not '{text}'"),
    };

    private static IPNetwork RangeOf(YamlNode node, Reader reader)
    {
        var text = reader.Text(node);
        try
        {
            return Routes.AddressRange.Parse(text);
        }
        catch (FormatException)
        {
            throw reader.Wrong(node, $"'{text}' is not an IP address or range, such as 192.0.2.7 or 192.0.2.0/24");
        }
    }
}
