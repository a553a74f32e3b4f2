using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Images;

/// <summary>What an image consists of, as registries and engines write it: its settings and layers, or an index with the images for several processors.</summary>
/// <param name="content">The bytes, whose hash is the image's digest.</param>
public sealed class Manifest(byte[] content)
{
    /// <summary>The largest that engines accept.</summary>
    public const int MostBytes = 4 << 20;

    public const string ImageType = "application/vnd.oci.image.manifest.v1+json";
    public const string IndexType = "application/vnd.oci.image.index.v1+json";

    private static readonly SearchValues<char> s_hex = SearchValues.Create("0123456789abcdef");

    private readonly JsonObject _json = Parse(content);

    public byte[] Content => content;

    public string Digest { get; } = DigestOf(content);

    /// <summary>OCI's may leave it out.</summary>
    public string Type => _json["mediaType"]?.GetValue<string>() ?? (IsIndex ? IndexType : ImageType);

    public bool IsIndex => _json["manifests"] is JsonArray;

    /// <summary>The images of an index.</summary>
    public IEnumerable<JsonObject> Images => Entries("manifests");

    /// <summary>The digests of all that it names.</summary>
    public IEnumerable<string> Needs => Descriptors.Select(part => Text(part, "digest"));

    /// <summary>The same with their sizes.</summary>
    public IEnumerable<(string Digest, long Size)> Parts => Descriptors.Select(part => (Text(part, "digest"), SizeOf(part)));

    /// <summary>The bytes of all that it names.</summary>
    public long Size => Descriptors.Sum(SizeOf);

    private IEnumerable<JsonObject> Descriptors => IsIndex ? Images : Entries("layers").Prepend(_json["config"] as JsonObject ?? throw new InvalidDataException("this manifest names no config"));

    public static string DigestOf(ReadOnlySpan<byte> content) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}";

    /// <summary>Whether this is a digest that names a file safely.</summary>
    public static bool IsDigest(string text) => text is { Length: 71 } && text.StartsWith("sha256:", StringComparison.Ordinal) && text.AsSpan(7).IndexOfAnyExcept(s_hex) < 0;

    public static Manifest Of(JsonObject json) => new(Encoding.UTF8.GetBytes(json.ToJsonString()));

    /// <param name="images">See <see cref="Describe"/>.</param>
    public static Manifest IndexOf(IEnumerable<JsonNode> images) =>
        Of(new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = IndexType, ["manifests"] = new JsonArray([.. images]) });

    /// <summary>This image as an entry of an index.</summary>
    public JsonObject Describe(JsonNode? platform) =>
        new() { ["mediaType"] = Type, ["digest"] = Digest, ["size"] = content.Length, ["platform"] = platform };

    private static long SizeOf(JsonObject part) => part["size"] is JsonValue size && size.TryGetValue<long>(out var bytes) ? bytes : 0;

    private static string Text(JsonObject part, string name) =>
        part[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : throw new InvalidDataException($"a part of this manifest has no {name}");

    private IEnumerable<JsonObject> Entries(string name) => (_json[name] as JsonArray ?? []).Select(part => part as JsonObject ?? throw new InvalidDataException($"{name} has an entry that is no object"));

    private static JsonObject Parse(byte[] content)
    {
        try
        {
            return JsonNode.Parse(content) as JsonObject ?? throw new InvalidDataException("invalid manifest");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"invalid manifest: {e.Message}");
        }
    }
}
