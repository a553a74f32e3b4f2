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
            var services = await api.Services.ListWithStatusAsync(cancellation);
            var addresses = await StockAddresses.ReadAsync(api, services, cancellation);
            if (arguments.GetValue(json))
            {
                Console.WriteLine(new JsonArray([.. addresses.Rows.Select(ToJson)]).ToJsonString());
                return;
            }
            TextTable.Write(["ADDRESS", "SERVICE", "PORT", "TASKS", "CERTIFICATE"], addresses.Rows.Select(address => (string[])
                [address.Address, address.Service, PortOf(address), $"{address.Running} of {address.Wanted}", CertificateOf(address)]));
            await ShowProblemsAsync(api, addresses, services, cancellation);
        });
    }

    public static string PortOf(AddressRow address) => address.Port > 0 ? $"{address.Port}" : "none";

    public static string CertificateOf(AddressRow address) =>
        address.Certificate + (address.HasCustomCertificate ? " (custom)" : address.UsesInternalCa ? " (internal CA)" : "");

    public static async Task ShowProblemsAsync(DockerApi api, Addresses addresses, IReadOnlyList<Types.Service> services,
        CancellationToken cancellation)
    {
        var teams = services.Select(service => service.Spec.Name).Where(name => Wire.FullName.Short(name) == Routes.EdgeNames.Edge)
            .Select(Wire.FullName.NamespaceOf).Where(space => space.Length > 0).Order(StringComparer.Ordinal).ToList();
        if (teams.Count > 0)
            Console.WriteLine($"Namespaces with a proxy of their own: {string.Join(", ", teams)}. For their routes: SKEP_NAMESPACE={teams[0]} skep edge routes");
        if (!StockAddresses.HasEdges(services))
        {
            Console.WriteLine($"The reverse proxy is not running{(teams.Count > 0 ? " on the common nodes" : "")}. To start it: skep edge up");
            return;
        }
        // A deployer cannot read the verdict on the cluster, and a manager of 0.2.0 has none on routes.
        var verdict = (await api.PermitAsync(cancellation)).Project.Length > 0 ? null
            : await (await ClusterViews.OpenAsync(api, cancellation, isFresh: true)).OverviewAsync(null, cancellation);
        HealthOutput.Write(verdict?.Applications is null ? addresses.Problems
            : verdict.Problems.Where(problem => problem.Conditions.Any(kind => kind is "route" or "certificate" or "proxy")),
                DateTimeOffset.UtcNow);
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
        ["trouble"] = address.Problem,
    };
}
