using System.Text.Json.Nodes;

namespace Skep.Images;

/// <summary>Reads what an image of the built-in registry declares, also before it is pushed.</summary>
public static class StoredConfigs
{
    public static Task<JsonObject?> ReadAsync(ImageArchive archive, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(archive);
        return ReadAsync(archive.Images is [var first, ..] ? first : archive.Root, async digest =>
        {
            await using var part = archive.Open(archive.Parts.First(one => one.Digest == digest));
            using var content = new MemoryStream();
            await part.CopyToAsync(content, cancellation);
            return content.ToArray();
        });
    }

    /// <param name="image">The name by which nodes pull it.</param>
    /// <exception cref="CommandException">The registry does not have it.</exception>
    public static async Task<JsonObject?> ReadAsync(StoreClient store, string image, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(image);
        var parts = image[(StoreService.Registry.Length + 1)..].Split('@');
        var title = parts[0].Split(':');
        var reference = parts.ElementAtOrDefault(1) ?? title.ElementAtOrDefault(1) ?? "latest";
        var manifest = new Manifest(await store.ReadAsync(title[0], $"manifests/{reference}", cancellation));
        return await ReadAsync(manifest, digest => store.ReadAsync(title[0], $"blobs/{digest}", cancellation));
    }

    private static async Task<JsonObject?> ReadAsync(Manifest manifest, Func<string, Task<byte[]>> readBlob)
    {
        var first = await readBlob(manifest.Needs.First());
        return manifest.IsIndex ? await ReadAsync(new(first), readBlob) : JsonNode.Parse(first)?["config"] as JsonObject;
    }
}
