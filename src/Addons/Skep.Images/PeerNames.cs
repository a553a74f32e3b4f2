using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Skep.Images;

/// <summary>Finds the other stores by the name that the cluster's DNS gives all of them.</summary>
public static class PeerNames
{
    /// <returns>The addresses of those that run, without this one.</returns>
    public static async Task<IReadOnlyList<Uri>> FindAsync(string name, int port, CancellationToken cancellation)
    {
        try
        {
            var own = OwnAddresses().ToHashSet();
            return [.. (await Dns.GetHostAddressesAsync(name, cancellation)).Where(address => !own.Contains(address)).Select(address => new Uri($"http://{new IPEndPoint(address, port)}"))];
        }
        catch (SocketException)
        {
            return []; // no store has started yet
        }
    }

    internal static IEnumerable<IPAddress> OwnAddresses() => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(link => link.GetIPProperties().UnicastAddresses)
        .Select(address => address.Address);
}
