using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Skep.Edge;

/// <summary>The networks of an edge's container, and its health check.</summary>
public static class EdgeHealth
{
    public static IReadOnlyList<IPAddress> Gateways() =>
        [.. Interfaces().SelectMany(network => network.GatewayAddresses).Select(gateway => gateway.Address)];

    /// <summary>Asks the edge at an address of the container. Loopback would also answer in one that has lost its networks.</summary>
    /// <exception cref="CommandException">The edge is not healthy.</exception>
    public static async Task CheckAsync(int port, CancellationToken cancellation)
    {
        var address = Interfaces().SelectMany(network => network.UnicastAddresses).Select(own => own.Address)
            .FirstOrDefault(own => own.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(own))
            ?? throw new CommandException("the container has no network");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(8) };
        try
        {
            await http.GetStringAsync(new Uri($"http://{address}:{port}{EdgeServer.HealthPath}"), cancellation);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            throw new CommandException($"the reverse proxy does not answer: {e.Message}");
        }
    }

    private static IEnumerable<IPInterfaceProperties> Interfaces() =>
        NetworkInterface.GetAllNetworkInterfaces().Select(network => network.GetIPProperties());
}
