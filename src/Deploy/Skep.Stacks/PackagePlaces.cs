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
        var unpackedArchive = Above("usr/bin");
        string?[] places = [DockerEndpoint.CurrentMetadata()?.Packages, checkout, unpackedArchive, Cache, Installed];
        return [.. places.OfType<string>()];
    }

    /// <summary>
    /// The tree that has this program in the given subfolder; null if it is elsewhere. What is found there runs as root
    /// on hosts, so a folder that merely happens to be above the program, such as /tmp, must not count.
    /// </summary>
    internal static string? Above(string subfolder) =>
        AppContext.BaseDirectory.EndsWith($"/{subfolder}/", StringComparison.Ordinal)
            ? AppContext.BaseDirectory[..^(subfolder.Length + 1)]
            : null;
}
