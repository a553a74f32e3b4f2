using System.Text.Json.Serialization;

namespace Skep.Images;

/// <summary>What a store knows of a tag. Of two records the newer one counts, so that stores agree whatever they missed.</summary>
/// <param name="Name">Such as shop/web.</param>
/// <param name="Digest">That of the manifest; null once the image is removed.</param>
/// <param name="Size">The bytes that it needs.</param>
/// <param name="Changed">When it was pushed or removed.</param>
/// <param name="IsDeployed">Whether a deployment brought it, so that it goes when no service needs it.</param>
public sealed record ImageRecord(string Name, string Tag, string? Digest, long Size, DateTimeOffset Changed, bool IsDeployed)
{
    private const int LongestName = 200;
    private const int LongestTag = 128;

    [JsonIgnore]
    public string Title => $"{Name}:{Tag}";

    /// <summary>Whether engines accept the name, and files can have it.</summary>
    public static bool IsName(string name) => name.Length is > 0 and <= LongestName && name.Split('/').All(part => part.Length > 0 && char.IsAsciiLetterOrDigit(part[0]) && IsPlain(part) && !part.Any(char.IsAsciiLetterUpper));

    public static bool IsTag(string tag) => tag.Length is > 0 and <= LongestTag && tag[0] is not ('.' or '-') && IsPlain(tag);

    private static bool IsPlain(string text) => text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-');
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ImageRecord))]
[JsonSerializable(typeof(IReadOnlyList<ImageRecord>))]
[JsonSerializable(typeof(IReadOnlyList<ReplicaImages>))]
internal sealed partial class StoreJson : JsonSerializerContext;
