using Skep.Client;
using Skep.Compose.Model;
using Skep.Images;
using Skep.Images.Builds;
using Skep.Operations.Sources;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks.Engine;

namespace Skep.Operations.Builds;

/// <summary>Brings the images that a project builds into the built-in registry, unless it has them already.</summary>
internal sealed class BuiltImages : IPreparation, IDisposable
{
    private readonly ComposeProject _compose;
    private readonly ProjectBuilds _builds;
    private readonly StoreService _service;
    private readonly TextWriter _output;
    private readonly List<(string Name, string Tag, ImageArchive Archive)> _missing = [];

    /// <summary>Images that the registry has without the hash of their inputs.</summary>
    private readonly List<(ImageRecord Image, string Tag)> _untagged = [];
    private readonly List<string> _lines = [];
    private StoreClient? _store;
    private string _prefix = "";

    public BuiltImages(ComposeProject compose, ProjectBuilds builds, StoreService service, TextWriter output)
    {
        (_compose, _builds, _service, _output) = (compose, builds, service, output);
        Project = compose.Project;
        Change(builds.Inputs.Keys, (key, wanted) => wanted with { Image = builds.ImageOf(key) });
    }

    /// <summary>The project, with the images as Compose names them, and with those of the registry after the build.</summary>
    public Project Project { get; private set; }

    /// <summary>Whether the registry lacks an image.</summary>
    public bool AreMissing => _missing.Count > 0;

    /// <summary>Builds the images whose inputs the registry does not know. Nothing is changed in the cluster yet.</summary>
    /// <param name="services">Those that are deployed.</param>
    /// <param name="host">The value of -H.</param>
    /// <param name="rebuilds">Whether all are built, from the newest base images.</param>
    /// <returns>Whether any of the services has a built image.</returns>
    public async Task<bool> BuildAsync(
        IReadOnlyList<WantedService> services, DockerApi api, string? host, bool rebuilds, CancellationToken cancellation)
    {
        var users = services.Where(service => _builds.BuilderOf(service.Key) is not null)
            .ToLookup(service => _builds.BuilderOf(service.Key)!);
        if (users.Count == 0)
            return false;
        (_store, _prefix) = (await _service.FindAsync(cancellation), await _service.PrefixAsync(cancellation));
        var records = (_store is null ? [] : await _store.ListAsync(cancellation)).ToLookup(record => record.Name);
        var nodes = await api.Nodes.ListAsync(cancellation);
        var running = await api.Services.ListAsync(cancellation, Filter.Stack(Project.Name));
        List<Types.ServiceSpec> Present(string key) =>
            [.. running.Select(service => service.Spec).Where(spec => users[key].Any(user => user.Name == spec.Name))];
        StoredBuilds Stored(string key) => new(records[NameOf(key)], Present(key).Select(spec => spec.Image()));

        var docker = await LocalDocker.ForAsync(api, host, cancellation);
        var builder = new ImageBuilder(_compose, _builds, docker, _output);
        List<ImageBuild> needed = [];
        foreach (var group in users)
        {
            var architectures = BuildPlatform.Candidates([.. group.Select(user => user.Spec)], Present(group.Key), nodes);
            var build = await builder.PrepareAsync(group.Key, PlatformOf(group.Key, architectures), cancellation);
            if (rebuilds || Stored(build.Key).WithHash(build.Hash, build.NotBefore) is not { } record)
            {
                needed.Add(build);
                continue;
            }
            Use(build, group, Stored(build.Key).ReferenceOf(record));
            _lines.Add($"keep    {record.Name}  (already built from these sources. For newer base images: --rebuild)");
        }
        var commit = await Commit.OfAsync(_compose.Sources.Folder, cancellation);
        await foreach (var (build, image) in builder.BuildAsync(needed, rebuilds, cancellation))
        {
            var tag = BuiltTag.Of(commit, build.Hash, image.Id);
            Use(build, users[build.Key], await PlaceAsync(docker, build, image.Id, tag, Stored(build.Key), cancellation));
        }
        return true;
    }

    /// <returns>Null unless it was just built, and is yet to be pushed.</returns>
    public ImageArchive? FindUnpushed(string reference) =>
        _missing.Select(image => image.Archive).FirstOrDefault(archive => reference.EndsWith(archive.Root.Digest, StringComparison.Ordinal));

    public Task<IEnumerable<string>> PlanAsync(DeployPlan plan, CancellationToken cancellation) =>
        Task.FromResult(_lines.Concat(_missing.Select(image =>
            $"push    {image.Name}:{image.Tag}  ({PushProgress.Megabytes(image.Archive.Parts.Sum(part => part.Size))}; "
            + "only missing layers are uploaded)")));

    /// <summary>Pushes what the registry lacks. It stays after a failure, for the next attempt.</summary>
    public async Task RunAsync(DeployPlan plan, CancellationToken cancellation)
    {
        if (_missing.Count + _untagged.Count == 0)
            return;
        _store?.Dispose();
        _store = await _service.NeedAsync(cancellation);
        foreach (var (image, tag) in _untagged)
            await _store.TagAsync(image, tag, cancellation);
        _untagged.Clear();
        foreach (var (name, tag, archive) in _missing)
        {
            var done = await _store.PushAsync(archive, name, tag, isDeployed: true, new PushProgress(name, _output), cancellation);
            _output.WriteLine(
                $"pushed {name}:{tag}, uploaded {PushProgress.Megabytes(done.Sent)} of "
                + $"{PushProgress.Megabytes(done.Size)}");
            archive.Dispose();
        }
        _missing.Clear();
    }

    /// <summary>Removes images of former deployments that no service needs any more.</summary>
    public async Task SweepAsync(CancellationToken cancellation)
    {
        try
        {
            if (_store is not null)
                await _service.SweepAsync(_store, cancellation);
        }
        catch (CommandException e)
        {
            _output.WriteLine($"note: old images were not removed; the next deployment retries: {e.Message}");
        }
    }

    public void Dispose()
    {
        foreach (var (_, _, archive) in _missing)
            archive.Dispose();
        _store?.Dispose();
    }

    private string NameOf(string key) => $"{_prefix}{Project.Name}/{key.ToLowerInvariant()}";

    /// <summary>The platform that suits the nodes. It says so if some of them are left out, or all.</summary>
    private string PlatformOf(string key, IReadOnlyList<string> architectures)
    {
        List<string> ofNodes = [.. architectures.DefaultIfEmpty("amd64").Select(architecture => $"linux/{architecture}")];
        var given = _builds.PlatformsOf(key);
        if (given.Count == 0 && ofNodes.Count > 1)
        {
            _lines.Add($"note: services.{key}.build: its image is for {ofNodes[0]}, so nodes with "
                + $"{string.Join(", ", ofNodes.Skip(1))} do not run it. To change that, set 'platform' or 'build.platforms'");
        }
        else if (given.Count > 0 && !given.Any(platform => platform.Split('/').Intersect(architectures).Any()))
        {
            _output.WriteLine(
                $"warning: {key} is built for {string.Join(", ", given)}, but its nodes are {string.Join(", ", ofNodes)}");
        }
        return ofNodes[0];
    }

    /// <returns>The name by which nodes pull the image.</returns>
    private async Task<string> PlaceAsync(LocalDocker docker, ImageBuild build, string id, string tag, StoredBuilds stored, CancellationToken cancellation)
    {
        // The builder's cache has given an image that the registry has, so nothing changes in the cluster.
        if (stored.WithId(id) is { } found)
        {
            if (build.Hash is not null)
                _untagged.Add((found, tag));
            return stored.ReferenceOf(found);
        }
        var archive = await docker.SaveAsync(_builds.ImageOf(build.Key), cancellation);
        _missing.Add((NameOf(build.Key), tag, archive));
        return $"{StoreService.Registry}/{NameOf(build.Key)}:{tag}@{archive.Root.Digest}";
    }

    /// <summary>Gives services the image, and keeps them off nodes of other architectures.</summary>
    private void Use(ImageBuild build, IEnumerable<WantedService> users, string reference) =>
        Change(users.Select(user => user.Key), (_, wanted) => wanted with
        {
            Image = reference,
            Platform = wanted.Platform ?? (build.Platforms is [var only] ? only : null),
        });

    private void Change(IEnumerable<string> keys, Func<string, Service, Service> change)
    {
        var services = new Dictionary<string, Service>(Project.Services);
        foreach (var key in keys)
            services[key] = change(key, services[key]);
        Project = Project with { Services = services };
    }
}
