using System.Globalization;
using System.Text.Json.Nodes;
using Skep.Images.Export;

namespace Skep.Images.Builds;

/// <summary>An image of the engine that builds.</summary>
/// <param name="IsFromRegistry">Null if the engine does not say.</param>
/// <param name="HasTriggers">Whether it has ONBUILD instructions.</param>
public sealed record LocalImage(string Id, string Platform, DateTimeOffset Created, bool? IsFromRegistry, bool HasTriggers)
{
    /// <param name="json">One image of <c>docker image inspect</c>.</param>
    public static LocalImage Parse(JsonNode json) => new(
        $"{json["Id"]}",
        $"{json["Os"]}/{json["Architecture"]}",
        DateTimeOffset.TryParse($"{json["Created"]}", CultureInfo.InvariantCulture, out var created) ? created : default,
        WasInRegistry(json),
        HasTriggers: json["Config"]?["OnBuild"] is JsonArray { Count: > 0 });

    private static bool? WasInRegistry(JsonNode json)
    {
        // A recorded pull proves nothing, because BuildKit records one for each local image that it builds on.
        if (json["Identity"] is { } identity)
            return Items(identity["Pull"]).All(pull => IsExport($"{pull?["Repository"]}")) ? false : null;
        // The classic image store gets a digest from a registry. The containerd store lists each image's own ID as one.
        var digest = Items(json["RepoDigests"]).Select(name => $"{name}").FirstOrDefault(name => !IsExport(name.Split('@')[0]));
        return digest is null ? false
            : digest.EndsWith($"@{json["Id"]}", StringComparison.Ordinal) ? null
            : true;
    }

    /// <summary>Engines record a push like a pull, and the export of layers is a push.</summary>
    private static bool IsExport(string repository) => repository.EndsWith($"/{ExportTags.Repository}", StringComparison.Ordinal);

    private static JsonArray Items(JsonNode? list) => list as JsonArray ?? [];
}
