using System.CommandLine;
using Skep.Operations.Clusters;

namespace Skep.Cli.Hosts;

/// <summary>The options of skep up that protect the traffic between hosts. Each sets the key of its name in cluster.yaml.</summary>
internal sealed class NetworkOptions
{
    public Option<bool> WireGuard { get; } = new("--wireguard")
    {
        Description = "Connect the hosts of a new cluster by a WireGuard mesh, which encrypts all traffic between them. Implies --firewall",
    };

    public Option<bool> Firewall { get; } = new("--firewall") { Description = "Close the cluster's own ports to all but its hosts, with nftables" };

    public Option<bool> OpenPorts { get; } =
        new("--open-ports") { Description = "Add the cluster's rules to the hosts' ufw, firewalld or iptables (default: ask)" };

    public NetworkKeys Of(ParseResult arguments) => new(arguments.Given(Firewall), arguments.Given(WireGuard), arguments.Given(OpenPorts));

    /// <param name="problem">Why the hosts need a mesh.</param>
    public static bool OfferMesh(string problem)
    {
        Console.Error.Write($"{problem}.\nConnect the hosts by a WireGuard mesh? It cannot be added later. [Y/n] ");
        return Console.ReadLine()?.Trim().ToUpperInvariant() is "" or "Y" or "YES";
    }
}
