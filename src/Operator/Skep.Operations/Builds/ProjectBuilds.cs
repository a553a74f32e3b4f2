using System.Text.Json;
using Skep.Compose.Model;
using Skep.Images.Builds;
using Skep.Planning;

namespace Skep.Operations.Builds;

/// <summary>Which services of a project are built, and which use their images.</summary>
internal sealed class ProjectBuilds
{
    private readonly Project _project;
    private readonly bool _all;

    /// <summary>The keys of the built services, by the full names of their images.</summary>
    private readonly ILookup<string, string> _builders;

    /// <param name="all">Whether images are built too that a registry may have.</param>
    public ProjectBuilds(Project project, bool all)
    {
        (_project, _all) = (project, all);
        Inputs = project.Services
            .Where(service => HasBuild(service.Value) && (all || IsLocal(service.Value.Image)))
            .ToDictionary(service => service.Key, service => new BuildInputs(service.Value.Build!.Value));
        _builders = Inputs.Keys.Order(StringComparer.Ordinal).ToLookup(key => FullName(ImageOf(key)));
    }

    /// <summary>By the keys of the services that are built.</summary>
    public IReadOnlyDictionary<string, BuildInputs> Inputs { get; }

    /// <summary>For the plan: the services with a build key whose images come from a registry.</summary>
    public IEnumerable<Finding> Notes => _project.Services
        .Where(service => HasBuild(service.Value) && BuilderOf(service.Key) is null)
        .Select(service => new Finding($"services.{service.Key}.build",
            $"it is not built, so changes to its sources are not deployed: {service.Value.Image} is pulled from its "
            + "registry. Push the image there, or use --build", IsRefusal: false));

    /// <summary>The same, with the Dockerfiles as they are now.</summary>
    public ProjectBuilds ReadAgain() => new(_project, _all);

    /// <summary>Equal for services whose images are built in the same way.</summary>
    public string RecipeOf(string key) => _project.Services[key].Build!.Value.GetRawText();

    /// <summary>A service's image as Compose names it.</summary>
    public string ImageOf(string key) => _project.Services[key].Image ?? $"{_project.Name}-{key}";

    /// <summary>The service that builds a service's image; null if none does.</summary>
    public string? BuilderOf(string key) => Inputs.ContainsKey(key) ? key : BuilderOfImage(ImageOf(key));

    /// <inheritdoc cref="BuilderOf"/>
    public string? BuilderOfImage(string image) => _builders[FullName(image)].FirstOrDefault();

    /// <summary>The platforms that a service's file asks for; none if it leaves that open.</summary>
    public IReadOnlyList<string> PlatformsOf(string key) => _project.Services[key] switch
    {
        { Build: { } build } when build.TryGetProperty("platforms", out var list) && list.GetArrayLength() > 0 =>
            [.. list.EnumerateArray().Select(platform => platform.ToString())],
        { Platform: [_, ..] platform } => [platform],
        _ => [],
    };

    private static bool HasBuild(Service service) => service.Build is { ValueKind: JsonValueKind.Object };

    /// <summary>Whether no registry can have it from this user: only Docker itself pushes names without a slash.</summary>
    private static bool IsLocal(string? image) => image is null || !image.Contains('/', StringComparison.Ordinal);

    /// <summary>The same for app, app:latest and docker.io/library/app.</summary>
    private static string FullName(string image)
    {
        foreach (var prefix in (string[])["docker.io/", "library/"])
            image = image.StartsWith(prefix, StringComparison.Ordinal) ? image[prefix.Length..] : image;
        return image.Split('/')[^1].Contains(':', StringComparison.Ordinal) ? image : $"{image}:latest";
    }
}
