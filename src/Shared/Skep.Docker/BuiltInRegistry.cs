using System.Security.Cryptography;
using System.Text;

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

    public const string KeyConfig = $"{Stack}_key";

    public const string User = "skep";

    /// <summary>The purposes of its two passwords.</summary>
    /// <summary>A manager adds it to a limited user's requests: how the names of that user's repositories begin.</summary>
    public const string ScopeHeader = "Skep-Scope";

    public const string Reading = "read", Writing = "write";

    /// <summary>Says how many replicas have a pushed image, and how many there are.</summary>
    public const string CopiesHeader = "Skep-Copies";

    /// <summary>After a node has booted, its pulls may fail for this long: its replica and its routing mesh start first.</summary>
    public static readonly TimeSpan StartTime = TimeSpan.FromSeconds(90);

    /// <summary>Whether a task's error is a failed pull from this registry. Engines before 29.7 do not say why it has failed.</summary>
    public static bool MayNotHaveAnswered(string? image, string error) =>
        image?.StartsWith($"{Address}/", StringComparison.Ordinal) == true && TaskErrors.Classify(error) == TaskError.MissingImage;

    public static string PasswordOf(ReadOnlySpan<byte> key, string purpose) => Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.ASCII.GetBytes(purpose)));

    /// <summary>How the names of a namespace's repositories begin. No project has a dot in its name.</summary>
    public static string PrefixOf(string space) => space.Length == 0 ? "" : $"ns.{space}/";
}
