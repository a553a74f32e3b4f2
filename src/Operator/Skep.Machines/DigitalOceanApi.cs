using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Skep.Machines;

/// <summary>DigitalOcean's API v2: what its failures mean, and its JSON.</summary>
internal sealed class DigitalOceanApi(string url, string token, HttpMessageHandler? handler, TimeSpan pause) : ProviderApi("DigitalOcean", url, token, handler, pause)
{
    protected override string? MessageIn(string content) => JsonSerializer.Deserialize(content, DigitalOceanJson.Default.ErrorAnswer)?.Message;

    protected override string Explain(HttpStatusCode status, string said) => status switch
    {
        >= HttpStatusCode.InternalServerError =>
            $"DigitalOcean returned HTTP {(int)status} ({said}). Try again in a few minutes, and see "
            + "https://status.digitalocean.com",
        HttpStatusCode.Unauthorized =>
            "DigitalOcean rejected the access token. Create one at https://cloud.digitalocean.com/account/api/tokens, "
            + "and set DIGITALOCEAN_ACCESS_TOKEN",
        HttpStatusCode.Forbidden =>
            $"DigitalOcean denied the request ({said}). The access token needs the scopes to read, create, update and "
            + "delete droplets, create tags, and read ssh keys",
        HttpStatusCode.UnprocessableEntity when said.Contains("droplet limit", StringComparison.OrdinalIgnoreCase) =>
            $"the DigitalOcean account has reached its droplet limit ({said}). Destroy some machines, or request more "
            + "at https://cloud.digitalocean.com/account/team/droplet_limit_increase",
        HttpStatusCode.UnprocessableEntity when said.Contains("image", StringComparison.OrdinalIgnoreCase) =>
            $"DigitalOcean refuses the image ({said}): it withdraws old ones, so change the setting 'image'. "
            + "'doctl compute image list-distribution' lists the current ones",
        _ => $"DigitalOcean rejected the request: {said}",
    };
}

internal sealed record ErrorAnswer(string? Message = null);

internal sealed record DropletsAnswer(IReadOnlyList<Droplet> Droplets, Links? Links = null);

internal sealed record DropletAnswer(Droplet Droplet);

internal sealed record ActionAnswer(DropletAction Action);

internal sealed record SizesAnswer(IReadOnlyList<DropletSize> Sizes, Links? Links = null);

internal sealed record Links(Pages? Pages = null);

/// <param name="Next">The address of the next page; null on the last one.</param>
internal sealed record Pages(string? Next = null);

internal sealed record Droplet(long Id, string Name, string Status, DateTimeOffset CreatedAt, string? SizeSlug = null, Kind? Region = null, Kind? Image = null, Networks? Networks = null, IReadOnlyList<string>? Tags = null);

/// <param name="Id">Images of one's own have only this.</param>
internal sealed record Kind(string? Slug = null, long? Id = null);

internal sealed record Networks(IReadOnlyList<Network>? V4 = null);

/// <param name="Type">public or private.</param>
internal sealed record Network(string IpAddress, string Type);

/// <param name="Status">in-progress, completed or errored.</param>
internal sealed record DropletAction(long Id, string Status);

internal sealed record DropletSize(string Slug, double PriceHourly);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ErrorAnswer))]
[JsonSerializable(typeof(DropletsAnswer))]
[JsonSerializable(typeof(DropletAnswer))]
[JsonSerializable(typeof(ActionAnswer))]
[JsonSerializable(typeof(SizesAnswer))]
internal sealed partial class DigitalOceanJson : JsonSerializerContext;
