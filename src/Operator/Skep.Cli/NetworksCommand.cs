using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Client.View;
using Skep.View;

namespace Skep.Cli;

/// <summary>skep networks shows how full the swarm's networks are.</summary>
internal static class NetworksCommand
{
    public static Command Create(Option<string?> host)
    {
        var json = CommonOptions.Json();
        return new Command("networks", """
            List overlay networks and their address usage. Each task, service and node on a network needs one address.

            Examples:
              skep cluster networks
              skep cluster networks --json | jq '.[] | select(.free < 20)'
            """) { json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            // The others, such as host, have no addresses of the swarm.
            var networks = (await ReadAsync(await ClusterViews.OpenAsync(api, cancellation), cancellation)).Where(network => network.Size > 0)
                .OrderByDescending(network => (double)network.Used / network.Size).ThenBy(network => network.Name, StringComparer.Ordinal).ToList();
            if (arguments.GetValue(json))
                Console.WriteLine(new JsonArray([.. networks.Select(ToJson)]).ToJsonString());
            else
                TextTable.Write(["NAME", "SUBNET", "USED", "FREE"], networks.Select(network => (string[])[network.Name, network.Subnet, Text(network.Used), Text(Free(network))]));
        });
    }

    private static async Task<List<NetworkRow>> ReadAsync(IClusterView view, CancellationToken cancellation)
    {
        var networks = new List<NetworkRow>();
        while (true)
        {
            var page = await view.NetworksAsync(new RowQuery(Skip: networks.Count, Take: RowQuery.MaxTake), cancellation);
            networks.AddRange(page.Rows);
            if (page.Rows.Count == 0 || networks.Count >= page.Total)
                return networks;
        }
    }

    private static long Free(NetworkRow network) => Math.Max(0, network.Size - network.Used);

    private static string Text(long number) => number.ToString("#,##0", CultureInfo.InvariantCulture);

    private static JsonNode ToJson(NetworkRow network) =>
        new JsonObject { ["name"] = network.Name, ["id"] = network.Id, ["subnet"] = network.Subnet, ["used"] = network.Used, ["free"] = Free(network), ["ingress"] = network.IsIngress };
}
