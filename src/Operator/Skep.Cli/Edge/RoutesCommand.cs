using System.CommandLine;
using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Client.View;
using Skep.View;

namespace Skep.Cli.Edge;

/// <summary>skep routes: the addresses of services.</summary>
internal static class RoutesCommand
{
    public static Command Create(Option<string?> host)
    {
        var json = CommonOptions.Json();
        return new Command("routes", """
            List routes with their tasks, certificates and problems.

            Examples:
              skep edge routes
              skep edge routes --json | jq '.[] | select(.trouble != "")'
            """) { json }.Does(async (arguments, cancellation) =>
        {
            using var api = DockerApi.Connect(arguments.GetValue(host));
            var services = await api.ListAsync<Types.Service>("/services?status=true", cancellation);
            var addresses = await StockAddresses.ReadAsync(api, services, cancellation);
            if (arguments.GetValue(json))
            {
                Console.WriteLine(new JsonArray([.. addresses.Rows.Select(ToJson)]).ToJsonString());
                return;
            }
            TextTable.Write(["ADDRESS", "SERVICE", "PORT", "TASKS", "CERTIFICATE"], addresses.Rows.Select(address => (string[])[address.Address, address.Service, PortOf(address), $"{address.Running} of {address.Wanted}", address.Certificate]));
            ShowTroubles(addresses, services);
        });
    }

    public static string PortOf(AddressRow address) => address.Port > 0 ? $"{address.Port}" : "none";

    public static void ShowTroubles(Addresses addresses, IReadOnlyList<Types.Service> services)
    {
        if (!StockAddresses.HasEdges(services))
        {
            Console.WriteLine("The reverse proxy is not running. To start it: skep edge up");
            return;
        }
        foreach (var trouble in addresses.Troubles)
        {
            Console.WriteLine(trouble.TextAt(DateTimeOffset.UtcNow));
            if (trouble.Remedy.Length > 0)
                Console.WriteLine($"  -> {trouble.Remedy}");
        }
    }

    public static JsonNode ToJson(AddressRow address) => new JsonObject
    {
        ["address"] = address.Address,
        ["rule"] = address.Rule,
        ["service"] = address.Service,
        ["port"] = address.Port,
        ["running"] = address.Running,
        ["wanted"] = address.Wanted,
        ["certificate_until"] = address.Until?.ToString("O", System.Globalization.CultureInfo.InvariantCulture),
        ["trouble"] = address.Trouble,
    };
}
