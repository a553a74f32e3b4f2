using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace Skep.Images;

/// <summary>A part of an image: its digest, and where its bytes are.</summary>
/// <param name="From">Its place in the archive; negative for a layer that was left out.</param>
public sealed record ImagePart(string Digest, long From, long Size);

/// <summary>An image as 'docker save' writes it: OCI's layout, or for older engines docker's own, whose manifest is made here.</summary>
public sealed class ImageArchive : IDisposable
{
    internal const string TagFolder = "tags/";

    private readonly FileStream _file;
    private readonly Dictionary<string, (long From, long Size)> _entries = new(StringComparer.Ordinal);

    private ImageArchive(FileStream file) => _file = file;

    /// <summary>The image that the archive is about. With several processors' images it is an index.</summary>
    public Manifest Root { get; private set; } = null!;

    /// <summary>The manifests of an index.</summary>
    public IReadOnlyList<Manifest> Images { get; private set; } = [];

    /// <summary>Settings and layers.</summary>
    public IReadOnlyList<ImagePart> Parts { get; private set; } = [];

    /// <param name="file">It is closed with the archive.</param>
    /// <exception cref="InvalidDataException">This is not what docker save writes, or it holds several images.</exception>
    public static async Task<ImageArchive> OpenAsync(FileStream file, CancellationToken cancellation)
    {
        var archive = new ImageArchive(file);
        try
        {
            await archive.ReadAsync(cancellation);
            return archive;
        }
        catch (EndOfStreamException e)
        {
            archive.Dispose();
            throw new InvalidDataException("the image archive is truncated. Check the free disk space, and try again", e);
        }
        catch
        {
            archive.Dispose();
            throw;
        }
    }

    /// <summary>Reads an archive that <paramref name="save"/> writes into a temporary file.</summary>
    public static async Task<ImageArchive> SaveAsync(Func<Stream, Task> save, CancellationToken cancellation)
    {
        var file = LargeTemporaryFile.Create();
        try
        {
            await save(file);
            return await OpenAsync(file, cancellation);
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    /// <summary>Reads one of the images that a <see cref="Export.PushReceiver"/> has written.</summary>
    /// <param name="id">The engine's ID of it: the digest of its config, or with the containerd image store of its manifest.</param>
    /// <param name="known">The sizes of the layers that were left out.</param>
    internal static async Task<ImageArchive> ReadPushedAsync(
        FileStream file, string tag, string id, IReadOnlyDictionary<string, long> known, CancellationToken cancellation)
    {
        var archive = new ImageArchive(file);
        foreach (var (digest, size) in known)
            archive._entries[NameOf(digest)] = (-1, size);
        await archive.ListAsync(cancellation);
        var root = new Manifest(archive.Read(TagFolder + tag));
        if (root.Digest != id && (root.IsIndex || root.Needs.First() != id))
            throw new InvalidDataException($"the engine has pushed a different image than {id}");
        archive.ReadLayout(Manifest.IndexOf([root.Describe(platform: null)]));
        return archive;
    }

    public Stream Open(ImagePart part) => part.From >= 0
        ? new FilePart(_file.SafeFileHandle, part.From, part.Size)
        : throw new CommandException($"the built-in registry has lost the layer {part.Digest}. Deploy again with --rebuild");

    public void Dispose() => _file.Dispose();

    private async Task ReadAsync(CancellationToken cancellation)
    {
        await ListAsync(cancellation);
        if (_entries.ContainsKey("index.json"))
            ReadLayout(new(Read("index.json")));
        else
            await ReadDockersAsync(cancellation);
    }

    private async Task ListAsync(CancellationToken cancellation)
    {
        _file.Position = 0;
        await using (var tar = new TarReader(_file, leaveOpen: true))
        {
            var links = new List<(string Name, string Target)>();
            while (await tar.GetNextEntryAsync(copyData: false, cancellation) is { } entry)
            {
                if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile)
                    _entries[entry.Name] = (entry.DataOffset, entry.Length);
                else if (entry.EntryType is TarEntryType.SymbolicLink)
                    links.Add((entry.Name, Path.GetRelativePath("/", Path.Combine("/", Path.GetDirectoryName(entry.Name)!, entry.LinkName))));
            }
            // Older engines write a layer that occurs twice only once.
            foreach (var (name, target) in links)
            {
                if (_entries.TryGetValue(target, out var place))
                    _entries[name] = place;
            }
        }
    }

    /// <summary>The images that are whole: engines keep only the index of what they did not pull, and notes of the builder are no image.</summary>
    private void ReadLayout(Manifest index)
    {
        var images = WholeImages(index).DistinctBy(image => image.Manifest.Digest).ToList();
        if (images.Count == 0)
            throw new InvalidDataException(
                "docker save has left out layers of the image. Engines with the containerd image store do that for pulled "
                + "images whose layers they had already (moby issue 49473). Upgrade the engine, push from one with the "
                + "classic image store, or let the nodes pull the image from its own registry");
        Parts = [.. images.SelectMany(image => image.Manifest.Needs).Distinct().Select(digest => new ImagePart(digest, _entries[NameOf(digest)].From, _entries[NameOf(digest)].Size))];
        if (images.Count == 1)
        {
            Root = images[0].Manifest;
            return;
        }
        Images = [.. images.Select(image => image.Manifest)];
        Root = Manifest.IndexOf(images.Select(image => image.Manifest.Describe(image.Descriptor["platform"]?.DeepClone())));
    }

    private IEnumerable<(JsonObject Descriptor, Manifest Manifest)> WholeImages(Manifest index)
    {
        foreach (var descriptor in index.Images)
        {
            var name = NameOf(descriptor["digest"]?.GetValue<string>() ?? "");
            if (!_entries.ContainsKey(name) || descriptor["platform"]?["os"]?.GetValue<string>() == "unknown")
                continue;
            var manifest = new Manifest(Read(name));
            if (manifest.IsIndex)
            {
                foreach (var image in WholeImages(manifest))
                    yield return image;
            }
            else if (manifest.Needs.All(part => _entries.ContainsKey(NameOf(part))))
            {
                yield return (descriptor, manifest);
            }
        }
    }

    private async Task ReadDockersAsync(CancellationToken cancellation)
    {
        if (JsonNode.Parse(Read("manifest.json")) is not JsonArray { Count: 1 } list)
            throw new InvalidDataException("the image archive must contain exactly one image");
        var config = await PartAsync(list[0]!["Config"]!.GetValue<string>(), cancellation);
        var layers = new List<(ImagePart Part, bool IsPacked)>();
        foreach (var layer in list[0]!["Layers"]!.AsArray())
        {
            var part = await PartAsync(layer!.GetValue<string>(), cancellation);
            layers.Add((part, IsPacked(Open(part))));
        }
        Parts = [config, .. layers.Select(layer => layer.Part).DistinctBy(part => part.Digest)];
        Root = Manifest.Of(new JsonObject
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = Manifest.ImageType,
            ["config"] = Describe("application/vnd.oci.image.config.v1+json", config),
            ["layers"] = new JsonArray([.. layers.Select(layer => Describe($"application/vnd.oci.image.layer.v1.tar{(layer.IsPacked ? "+gzip" : "")}", layer.Part))]),
        });
    }

    private async Task<ImagePart> PartAsync(string name, CancellationToken cancellation)
    {
        var (from, size) = _entries.TryGetValue(name, out var found) ? found
            : throw new InvalidDataException($"the image archive from docker save has no {name}");
        await using var content = Open(new ImagePart("", from, size));
        return new ImagePart($"sha256:{Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellation))}", from, size);
    }

    private byte[] Read(string name)
    {
        if (!_entries.TryGetValue(name, out var place) || place.Size > Manifest.MostBytes)
            throw new InvalidDataException($"the image archive from docker save has no {name}, or it is too large");
        var content = new byte[place.Size];
        using var part = Open(new ImagePart("", place.From, place.Size));
        part.ReadExactly(content);
        return content;
    }

    internal static bool IsPacked(Stream content)
    {
        Span<byte> first = stackalloc byte[4];
        using (content)
            return content.ReadAtLeast(first, first.Length, throwOnEndOfStream: false) == first.Length && (first[..2].SequenceEqual((ReadOnlySpan<byte>)[0x1f, 0x8b]) || first.SequenceEqual((ReadOnlySpan<byte>)[0x28, 0xb5, 0x2f, 0xfd]));
    }

    private static JsonObject Describe(string type, ImagePart part) => new() { ["mediaType"] = type, ["digest"] = part.Digest, ["size"] = part.Size };

    internal static string NameOf(string digest) => "blobs/" + digest.Replace(':', '/');
}
