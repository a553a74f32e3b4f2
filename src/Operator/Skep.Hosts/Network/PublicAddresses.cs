using System.Net;

namespace Skep.Hosts.Network;

/// <summary>Tells addresses on the internet from those of private networks and VPNs.</summary>
public static class PublicAddresses
{
    private static readonly IPNetwork[] s_private = Array.ConvertAll(
        ["0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.168.0.0/16", "198.18.0.0/15",
            "::/127", "fc00::/7", "fe80::/10"],
        range => IPNetwork.Parse(range));

    public static bool Contains(string? text) => IPAddress.TryParse(text, out var address) && !Array.Exists(s_private, range => range.Contains(address));

    /// <summary>Asks hosts for their addresses. Those that do not answer are left to the run that follows.</summary>
    /// <returns>The first host that would start a new cluster, or join it, with a public address; null if there is none.</returns>
    public static async Task<SshTarget?> FindInNewClusterAsync(
        IReadOnlyList<HostSpec> hosts, ISsh ssh, TimeProvider clock, CancellationToken cancellation)
    {
        const int Sample = 10;
        var facts = await HostFacts.ReadAllAsync(ssh, clock, hosts.Take(Sample).Select(host => host.Target), failed: null, cancellation);
        return facts.Values.Any(host => host.Engine.IsActive) ? null
            : hosts.FirstOrDefault(host => facts.TryGetValue(host.Target, out var seen) && Contains($"{Mesh.EndpointOf(host, seen)}"))?.Target;
    }
}
