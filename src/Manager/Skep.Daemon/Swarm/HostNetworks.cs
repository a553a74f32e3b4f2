using System.Globalization;
using System.Net.NetworkInformation;
using System.Numerics;
using Skep.Docker;

namespace Skep.Daemon.Swarm;

/// <summary>The IPv4 networks that this host is in or has a route to.</summary>
internal static class HostNetworks
{
    private const string RouteTable = "/proc/self/net/route";

    /// <param name="advertised">The address by which others reach this host, which may be a router's.</param>
    public static IEnumerable<IPNetwork> Read(IPAddress advertised)
    {
        var addresses = NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(device => device.GetIPProperties().UnicastAddresses)
            .Select(own => $"{own.Address}/{own.PrefixLength}");
        var routes = File.Exists(RouteTable) ? ParseRoutes(File.ReadAllLines(RouteTable)) : [];
        return AddressPools.Parse(addresses.Append(advertised.ToString())).Concat(routes);
    }

    /// <summary>The kernel prints destination and mask as hexadecimal numbers in the machine's byte order.</summary>
    internal static IEnumerable<IPNetwork> ParseRoutes(IEnumerable<string> lines) => AddressPools.Parse(
        from line in lines.Skip(1)
        let columns = line.Split('\t', StringSplitOptions.TrimEntries)
        where columns.Length > 7
        select $"{new IPAddress(BitConverter.GetBytes(Hex(columns[1])))}/{BitOperations.PopCount(Hex(columns[7]))}");

    private static uint Hex(string text) => uint.Parse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
