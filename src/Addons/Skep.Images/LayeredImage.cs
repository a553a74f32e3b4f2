using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Planning;

namespace Skep.Images;

/// <summary>Puts a layer of files on an image of the built-in registry, for each of its architectures.</summary>
public static class LayeredImage
{
    private const string LayerType = "application/vnd.oci.image.layer.v1.tar+gzip";

    /// <param name="baseImage">Its name for the nodes.</param>
    /// <exception cref="CommandException">The registry does not have that image.</exception>
    public static async Task PushAsync(StoreClient store, string baseImage, FileLayer layer, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(baseImage);
        ArgumentNullException.ThrowIfNull(layer);
        var name = baseImage[(StoreService.Registry.Length + 1)..].Split(':');
        var index = new Manifest(await store.ReadAsync(name[0], $"manifests/{name[1]}", cancellation));
        var (packed, unpackedDigest) = Pack(layer);
        var added = await PutAsync(LayerType, packed);
        var images = new List<JsonNode>();
        foreach (var image in index.Images)
        {
            var manifest = await ReadAsync(image);
            var config = await ReadAsync(manifest["config"]!);
            config["rootfs"]!["diff_ids"]!.AsArray().Add((JsonNode)unpackedDigest);
            // It must list all layers or none.
            config.Remove("history");
            manifest["config"] = await PutAsync((string)manifest["config"]!["mediaType"]!, Encoding.UTF8.GetBytes(config.ToJsonString()));
            manifest["layers"]!.AsArray().Add(added.DeepClone());
            var derived = Manifest.Of(manifest);
            await store.PutBlobAsync(layer.Repository, derived.Content, cancellation);
            images.Add(derived.Describe(image["platform"]?.DeepClone()));
        }
        await store.TagAsync(layer.Repository, layer.Tag, Manifest.IndexOf(images), cancellation);

        async Task<JsonObject> ReadAsync(JsonNode descriptor) =>
            JsonNode.Parse(await store.ReadAsync(name[0], $"blobs/{descriptor["digest"]}", cancellation))!.AsObject();

        async Task<JsonObject> PutAsync(string type, byte[] content)
        {
            await store.PutBlobAsync(layer.Repository, content, cancellation);
            return new() { ["mediaType"] = type, ["digest"] = Manifest.DigestOf(content), ["size"] = content.Length };
        }
    }

    private static (byte[] Packed, string UnpackedDigest) Pack(FileLayer layer)
    {
        using var unpacked = new MemoryStream();
        using (var tar = new TarWriter(unpacked, leaveOpen: true))
        {
            foreach (var (path, write) in layer.Files)
            {
                using var content = new MemoryStream();
                write(content);
                content.Position = 0;
                tar.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, path.TrimStart('/')) { DataStream = content });
            }
        }
        var bytes = unpacked.GetBuffer().AsSpan(0, (int)unpacked.Length);
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            gzip.Write(bytes);
        return (packed.ToArray(), Manifest.DigestOf(bytes));
    }
}
