namespace Skep.Docker;

/// <summary>The names of the registry that a cluster runs itself.</summary>
public static class BuiltInRegistry
{
    /// <summary>Engines trust registries at their own address without TLS, and the published port is there on every node.</summary>
    public const string Address = "127.0.0.1:9326";

    public const string Stack = "skep-images";

    public const string Service = $"{Stack}_store";

    /// <summary>The repository of the image that Skep's own services run.</summary>
    public const string SystemImage = $"{Address}/skep";
}
