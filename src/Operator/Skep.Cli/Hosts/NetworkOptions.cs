using System.CommandLine;
using Skep.Client;
using Skep.Hosts;

namespace Skep.Cli.Hosts;

/// <summary>The options of skep up that protect the traffic between hosts. Each sets the key of its name in cluster.yaml.</summary>
internal sealed class NetworkOptions
{
    public Option<bool> WireGuard { get; } = new("--wireguard")
    {
        Description = "Connect the hosts of a new cluster by a WireGuard mesh, which encrypts all traffic between them. Implies --firewall",
    };

    public Option<bool> Firewall { get; } = new("--firewall") { Description = "Close the cluster's own ports to all but its hosts, with nftables" };

    public Dictionary<string, bool> Given(ParseResult arguments) =>
        new[] { Firewall, WireGuard }.Where(option => arguments.IsGiven(option)).ToDictionary(option => option.Name.TrimStart('-'), arguments.GetValue);

    /// <summary>A subnet that the file names already stands for true.</summary>
    public static string Set(string text, KeyValuePair<string, bool> key) =>
        key is ("wireguard", true) && ClusterFile.Parse(text, "cluster.yaml", Environment.GetEnvironmentVariable).Mesh is not null
            ? text
            : ClusterFile.Set(text, key.Key, key.Value ? "true" : "false");

    /// <summary>For a command line that the user can type next.</summary>
    public static string Words(Dictionary<string, bool> keys) => string.Concat(keys.Select(key => $" --{key.Key}{(key.Value ? "" : "=false")}"));

    /// <summary>Offers the mesh at a terminal. A script gets a warning, and no mesh.</summary>
    /// <param name="exposed">A host with a public address.</param>
    public static void Propose(Dictionary<string, bool> keys, SshTarget exposed, bool mayAsk)
    {
        var problem = $"{exposed.Host} has a public address, so traffic between containers would cross the internet unencrypted";
        if (!mayAsk || Console.IsInputRedirected || Console.IsErrorRedirected)
        {
            Console.Error.WriteLine($"warning: {problem}. Only a new cluster can get a WireGuard mesh: add --wireguard, or --wireguard=false to silence this");
            return;
        }
        Console.Error.Write($"{problem}.\nConnect the hosts by a WireGuard mesh? It cannot be added later. [Y/n] ");
        keys["wireguard"] = Console.ReadLine()?.Trim().ToUpperInvariant() is "" or "Y" or "YES";
    }
}
