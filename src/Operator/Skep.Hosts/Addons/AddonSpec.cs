using System.Security.Cryptography;
using System.Text;

namespace Skep.Hosts.Addons;

/// <summary>What cluster.yaml says of an add-on.</summary>
/// <param name="Options">Those of its command, without the dashes. A list repeats its name.</param>
public sealed record AddonSpec(Addon Addon, bool IsWanted, IReadOnlyList<(string Name, string Value)> Options)
{
    public string Hash => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(
        string.Concat(Options.Select(option => $"{option.Name}={option.Value}\n").Order(StringComparer.Ordinal)))))[..16];
}
