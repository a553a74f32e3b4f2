namespace Skep.Stacks;

/// <summary>The image that one of Skep's own services runs: the system image, or one that --image names.</summary>
/// <param name="Credentials">With which nodes pull it; null if they need none.</param>
public sealed record ServiceImage(string Name, RegistryCredentials? Credentials = null)
{
    /// <summary>For the service's placement; null where they are not known.</summary>
    public List<Types.Platform>? Platforms => SystemImage.TagOf(Name) is null ? null : SystemImage.Platforms;
}
