namespace Skep.View;

/// <summary>Reads names of images, like registry.example.com/team/web:1.</summary>
public static class ImageName
{
    /// <summary>The registry of images that name none.</summary>
    public const string Hub = "docker.io";

    /// <summary>The part that differs between versions: web:1.</summary>
    public static string Short(string image)
    {
        ArgumentNullException.ThrowIfNull(image);
        var name = image.Split('@')[0];
        return name[(name.LastIndexOf('/') + 1)..];
    }

    /// <summary>The registry that has an image.</summary>
    public static string RegistryOf(string image)
    {
        ArgumentNullException.ThrowIfNull(image);
        var slash = image.IndexOf('/', StringComparison.Ordinal);
        var first = slash < 0 ? "" : image[..slash];
        return first == "localhost" || first.AsSpan().ContainsAny('.', ':') ? CanonicalRegistry(first) : Hub;
    }

    /// <summary>Docker Hub has a second, older host name.</summary>
    public static string CanonicalRegistry(string host) => host == "index.docker.io" ? Hub : host;
}
