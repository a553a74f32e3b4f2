using Skep.Hosts;

namespace Skep.Operations.Clusters;

/// <summary>The keys of cluster.yaml that protect the traffic between hosts. Null leaves one as it is.</summary>
public sealed record NetworkKeys(bool? Firewall = null, bool? WireGuard = null, bool? OpenPorts = null)
{
    /// <summary>As options, each after a space.</summary>
    internal string Options => OptionOf("--firewall", Firewall) + OptionOf("--wireguard", WireGuard) + OptionOf("--open-ports", OpenPorts);

    /// <summary>Sets them in a cluster file's text. A subnet that the file names already stands for true.</summary>
    internal string SetIn(string text)
    {
        text = Set(Set(text, "open-ports", OpenPorts), "firewall", Firewall);
        return WireGuard == true && ClusterFile.Parse(text, "cluster.yaml", Environment.GetEnvironmentVariable).Mesh is not null
            ? text
            : Set(text, "wireguard", WireGuard);
    }

    private static string Set(string text, string key, bool? value) =>
        value is { } isOn ? ClusterFile.Set(text, key, isOn ? "true" : "false") : text;

    private static string OptionOf(string name, bool? value) =>
        value switch { null => "", true => $" {name}", false => $" {name}=false" };
}
