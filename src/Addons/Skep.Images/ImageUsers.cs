using Skep.Planning.Releases;
using Skep.Planning.Specs;

namespace Skep.Images;

/// <summary>The services that need images of the store. One that only a rollback needs counts too.</summary>
/// <param name="services">As the Docker API lists them.</param>
/// <param name="releases">The kept releases of all projects. Those of a project without services need nothing.</param>
public sealed class ImageUsers(IEnumerable<Types.Service> services, IEnumerable<Release> releases)
{
    /// <summary>By digest, or by title where a service names none.</summary>
    private readonly ILookup<string, string> _users = (
        from spec in services.SelectMany(service => new[] { service.Spec, service.PreviousSpec }).Concat(SpecsOf(releases, services))
        let image = spec?.TaskTemplate.ContainerSpec?.Image
        where image is not null && image.StartsWith($"{StoreService.Registry}/", StringComparison.Ordinal)
        select (Image: image[(StoreService.Registry.Length + 1)..].Split('@')[^1], Service: spec!.Name)).ToLookup(use => use.Image, use => use.Service);

    public IReadOnlyList<string> Of(ImageRecord image)
    {
        ArgumentNullException.ThrowIfNull(image);
        return [.. _users[image.Digest ?? ""].Concat(_users[image.Title]).Distinct()];
    }

    private static IEnumerable<Types.ServiceSpec> SpecsOf(
        IEnumerable<Release> releases, IEnumerable<Types.Service> services) => releases
        .Where(release => release.Outcome == Release.Deploying
            || (release.Outcome == Release.Succeeded && services.Any(service => service.Spec.Stack() == release.Project)))
        .SelectMany(release => release.Content?.Services ?? [], (_, service) => service.Spec);
}
