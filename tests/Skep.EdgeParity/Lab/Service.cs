using System.Globalization;
using System.Net;

namespace Skep.EdgeParity.Lab;

/// <summary>A swarm service.</summary>
/// <param name="Labels">NAME=VALUE. PORT is the backend's, and a leading "." stands for "traefik.http.".</param>
public sealed record Service(string Name, params string[] Labels)
{
    public IPAddress[] Tasks { get; set; } = [IPAddress.Parse("127.0.0.2")];

    /// <summary>A service at NAME.test with one router, and one middleware of these settings.</summary>
    public static Service With(string name, params string[] settings) => new(name,
    [
        $".routers.{name}.rule=Host(`{name}.test`)",
        $".services.{name}.loadbalancer.server.port=PORT",
        .. settings.Length > 0 ? [$".routers.{name}.middlewares={name}"] : Array.Empty<string>(),
        .. settings.Select(setting => $".middlewares.{name}.{setting}"),
    ]);

    public Service And(params string[] labels) => this with { Labels = [.. Labels, .. labels] };

    public Dictionary<string, string> LabelsFor(int port) => Labels.Select(label => label.Split('=', 2)).ToDictionary(
        label => label[0].StartsWith('.') ? $"traefik.http{label[0]}" : label[0],
        label => label[1].Replace("PORT", port.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal));
}
