using System.Formats.Tar;
using System.Text.Json;

namespace Skep.Stacks;

/// <summary>The system image for one architecture, as a file that docker load reads. packaging/image writes it.</summary>
/// <param name="Tag">The version and a hash of the sources, such as 0.3.0-1f3a9c286cac. All architectures share it.</param>
/// <param name="Architecture">amd64 or arm64.</param>
public sealed record SystemImageArchive(string Path, string Tag, string Architecture)
{
    private const int MaxJsonBytes = 1 << 20;

    public string Name => SystemImage.NameOf(Tag);

    /// <exception cref="CommandException">The file is incomplete, or no system image.</exception>
    public static SystemImageArchive Read(string path)
    {
        try
        {
            var documents = ReadDocuments(path);
            var image = documents["manifest.json"][0];
            var name = image.GetProperty("RepoTags")[0].GetString() ?? "";
            var architecture = documents[image.GetProperty("Config").GetString() ?? ""].GetProperty("architecture");
            return SystemImage.TagOf(name) is { } tag
                ? new(path, tag, architecture.GetString() ?? "")
                : throw new InvalidDataException();
        }
        catch (Exception e) when (e is EndOfStreamException or InvalidDataException or JsonException or FormatException
            or KeyNotFoundException or InvalidOperationException or IndexOutOfRangeException)
        {
            throw new CommandException($"the system image {path} is damaged or incomplete. Copy or install it again");
        }
    }

    /// <exception cref="CommandException">The engine refuses the image.</exception>
    public async Task LoadAsync(DockerApi engine, CancellationToken cancellation)
    {
        using var body = new StreamContent(File.OpenRead(Path)) { Headers = { ContentType = new("application/x-tar") } };
        var answer = await engine.Images.LoadAsync(body, cancellation);
        if (answer.Contains("\"error\"", StringComparison.Ordinal))
            throw new CommandException($"the engine cannot load the system image {Path}: {answer.Trim()}");
    }

    private static Dictionary<string, JsonElement> ReadDocuments(string path)
    {
        var documents = new Dictionary<string, JsonElement>();
        using var tar = new TarReader(File.OpenRead(path));
        while (tar.GetNextEntry() is { } entry)
        {
            if (entry.Name.EndsWith(".json", StringComparison.Ordinal) && entry is { Length: < MaxJsonBytes, DataStream: { } content })
            {
                using var document = JsonDocument.Parse(content);
                documents[entry.Name] = document.RootElement.Clone();
            }
        }
        return documents;
    }
}
