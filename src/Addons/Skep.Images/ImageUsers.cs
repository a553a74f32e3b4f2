namespace Skep.Images;

/// <summary>The services that need images of the store. One that only a rollback needs counts too.</summary>
/// <param name="services">As the Docker API lists them.</param>
public sealed class ImageUsers(IEnumerable<Types.Service> services)
{
    /// <summary>By digest, or by title where a service names none.</summary>
    private readonly ILookup<string, string> _users = (
        from service in services
        from spec in new[] { service.Spec, service.PreviousSpec }
        let image = spec?.TaskTemplate.ContainerSpec?.Image
        where image is not null && image.StartsWith($"{StoreService.Registry}/", StringComparison.Ordinal)
        select (Image: image[(StoreService.Registry.Length + 1)..].Split('@')[^1], Service: service.Spec.Name)).ToLookup(use => use.Image, use => use.Service);

    public IReadOnlyList<string> Of(ImageRecord image)
    {
        ArgumentNullException.ThrowIfNull(image);
        return [.. _users[image.Digest ?? ""].Concat(_users[image.Title]).Distinct()];
    }
}
