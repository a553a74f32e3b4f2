namespace Skep.Stacks;

/// <summary>Where skep looks for Skep's packages and images when the user names no folder.</summary>
public static class PackagePlaces
{
    public const string Cache = "/var/cache/skep/packages";

    /// <summary>packaging/install leaves a copy here.</summary>
    private const string Installed = "/var/cache/skep/installed";

    /// <summary>The folders, the preferred one first. They need not exist.</summary>
    public static IReadOnlyList<string> Defaults()
    {
        var checkout = Path.GetFullPath("../packages", AppContext.BaseDirectory);
        var unpackedArchive = Path.GetFullPath("../..", AppContext.BaseDirectory);
        string?[] places = [DockerEndpoint.CurrentMetadata()?.Packages, checkout, unpackedArchive, Cache, Installed];
        return [.. places.OfType<string>()];
    }
}
