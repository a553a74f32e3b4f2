using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Skep.Images;

namespace Skep.UnitTests.Images;

/// <summary>Archives as docker save writes them.</summary>
internal static class SampleArchive
{
    private const string Config = """{"architecture":"amd64","os":"linux","rootfs":{"type":"layers"}}""";

    /// <summary>The file is deleted with the archive.</summary>
    public static Task<ImageArchive> OpenAsync(string path) => ImageArchive.OpenAsync(
        new FileStream(path, new FileStreamOptions { Options = FileOptions.DeleteOnClose }),
        Xunit.TestContext.Current.CancellationToken);

    /// <summary>Up to engine 24: a folder for each layer, and docker's own manifest.</summary>
    public static string Docker(params string[] layers) => Write(
        [("abc.json", Config), .. layers.Select((layer, index) => ($"{index}/layer.tar", layer)),
            ("manifest.json", new JsonArray(new JsonObject { ["Config"] = "abc.json", ["RepoTags"] = new JsonArray("web:1"), ["Layers"] = new JsonArray([.. layers.Select((_, index) => (JsonNode)$"{index}/layer.tar")]) }).ToJsonString())]);

    /// <summary>Newer engines: OCI's layout. Each platform is an image with one layer; one without a layer was never pulled.</summary>
    public static string Layout(params (string Platform, string? Layer)[] images)
    {
        var files = new List<(string, string)>();
        var list = new JsonArray();
        foreach (var (platform, layer) in images)
        {
            var manifest = new JsonObject { ["schemaVersion"] = 2, ["config"] = Blob(Config), ["layers"] = new JsonArray(Blob(layer ?? "absent", isThere: layer is not null)) };
            var entry = Blob(manifest.ToJsonString());
            entry["platform"] = new JsonObject { ["os"] = platform.Split('/')[0], ["architecture"] = platform.Split('/')[1] };
            list.Add(entry);
        }
        var index = Blob(new JsonObject { ["schemaVersion"] = 2, ["manifests"] = list }.ToJsonString());
        files.Add(("index.json", new JsonObject { ["schemaVersion"] = 2, ["manifests"] = new JsonArray(index) }.ToJsonString()));
        return Write([.. files.Distinct()]);

        JsonObject Blob(string content, bool isThere = true)
        {
            var digest = Manifest.DigestOf(Encoding.UTF8.GetBytes(content));
            if (isThere)
                files.Add(($"blobs/sha256/{digest[7..]}", content));
            return new JsonObject { ["digest"] = digest, ["size"] = Encoding.UTF8.GetByteCount(content) };
        }
    }

    private static string Write((string Name, string Content)[] files)
    {
        var path = Path.GetTempFileName();
        using var tar = new TarWriter(File.Create(path));
        foreach (var (name, content) in files)
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(content)) });
        return path;
    }
}
