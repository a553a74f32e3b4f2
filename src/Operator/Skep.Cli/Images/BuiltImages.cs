using System.Text.Json;
using Skep.Client;
using Skep.Compose.Model;
using Skep.Images;

namespace Skep.Cli.Images;

/// <summary>The images that a project builds. They go to the cluster's image store, without a registry or an account.</summary>
internal sealed class BuiltImages : IDisposable
{
    private const int ShownOfId = 12;

    private readonly StoreService _service;
    private readonly List<string> _built;
    private readonly List<(string Name, string Tag, ImageArchive Archive)> _missing = [];
    private StoreClient? _store;

    /// <param name="all">Whether images are built too that a registry may have.</param>
    public BuiltImages(Project project, bool all, StoreService service)
    {
        _service = service;
        _built = [.. project.Services.Where(pair => pair.Value.Build is { ValueKind: JsonValueKind.Object } && (all || IsLocal(pair.Value.Image))).Select(pair => pair.Key)];
        Project = project with { Services = project.Services.ToDictionary(pair => pair.Key, pair => _built.Contains(pair.Key) ? pair.Value with { Image = pair.Value.Image ?? $"{project.Name}-{pair.Key}" } : pair.Value) };
    }

    /// <summary>The project. Its services have the images as docker compose names them, and those of the store once they are built.</summary>
    public Project Project { get; private set; }

    /// <summary>Whether the store lacks an image.</summary>
    public bool AreMissing => _missing.Count > 0;

    /// <summary>Builds the images. Nothing is changed in the cluster yet.</summary>
    /// <param name="options">Those of docker compose that choose files, profiles and variables.</param>
    /// <param name="folder">That of the project.</param>
    /// <returns>Whether there were any.</returns>
    public async Task<bool> BuildAsync(IReadOnlyList<string> options, string folder, CancellationToken cancellation)
    {
        if (_built.Count == 0)
            return false;
        await LocalDocker.BuildAsync(options, _built, cancellation);
        _store = await _service.FindAsync(cancellation);
        var present = _store is null ? [] : await _store.ListAsync(cancellation);
        var commit = await Commit.OfAsync(folder, cancellation);
        var services = new Dictionary<string, Service>(Project.Services);
        foreach (var key in _built)
        {
            var wanted = services[key];
            var (id, platform) = await LocalDocker.InspectAsync(wanted.Image!, cancellation);
            services[key] = wanted with
            {
                Image = await PlaceAsync($"{Project.Name}/{key.ToLowerInvariant()}", wanted.Image!, id, commit, present, cancellation),
                // Nodes with another processor cannot run it.
                Platform = wanted.Platform ?? (IsForSeveral(wanted) ? null : platform),
            };
        }
        Project = Project with { Services = services };
        return true;
    }

    /// <summary>For the plan.</summary>
    public IEnumerable<string> Lines() => _missing.Select(image =>
        $"push    {image.Name}:{image.Tag}  ({PushProgress.Megabytes(image.Archive.Parts.Sum(part => part.Size))}; only missing layers are uploaded)");

    /// <summary>Sends what the store lacks.</summary>
    public async Task PushAsync(TextWriter output, CancellationToken cancellation)
    {
        if (_missing.Count == 0)
            return;
        _store?.Dispose();
        _store = await _service.NeedAsync(cancellation);
        foreach (var (name, tag, archive) in _missing)
        {
            var done = await _store.PushAsync(archive, name, tag, isDeployed: true, new PushProgress(name, output), cancellation);
            output.WriteLine(
                $"pushed {name}:{tag}, uploaded {PushProgress.Megabytes(done.Sent)} of "
                + $"{PushProgress.Megabytes(done.Size)}");
            archive.Dispose();
        }
        _missing.Clear();
    }

    /// <summary>Removes images of former deployments that no service needs any more.</summary>
    public async Task SweepAsync(TextWriter output, CancellationToken cancellation)
    {
        try
        {
            if (_store is not null)
                await _service.SweepAsync(_store, cancellation);
        }
        catch (CommandException e)
        {
            output.WriteLine($"note: old images were not removed; the next deployment retries: {e.Message}");
        }
    }

    public void Dispose()
    {
        foreach (var (_, _, archive) in _missing)
            archive.Dispose();
        _store?.Dispose();
    }

    /// <summary>Whether no registry can have it from this user: only Docker itself pushes names without a slash.</summary>
    private static bool IsLocal(string? image) => image is null || !image.Contains('/', StringComparison.Ordinal);

    private static bool IsForSeveral(Service service) => service.Build!.Value.TryGetProperty("platforms", out var platforms) && platforms is { ValueKind: JsonValueKind.Array } && platforms.GetArrayLength() > 1;

    /// <returns>The name by which nodes pull the image.</returns>
    private async Task<string> PlaceAsync(string name, string local, string id, string? commit, IReadOnlyList<ImageRecord> present, CancellationToken cancellation)
    {
        id = id.Split(':')[^1][..ShownOfId];
        // The same content keeps the tag of the commit that brought it, so nothing changes in the cluster.
        if (present.FirstOrDefault(record => record.Name == name && record.Tag.Split('-')[^1] == id) is { } found)
            return $"{StoreService.Registry}/{name}:{found.Tag}@{found.Digest}";
        var archive = await LocalDocker.SaveAsync(local, cancellation);
        var tag = commit is null ? id : $"{commit}-{id}";
        _missing.Add((name, tag, archive));
        return $"{StoreService.Registry}/{name}:{tag}@{archive.Root.Digest}";
    }
}
