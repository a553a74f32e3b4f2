using Skep.Client;
using Skep.Compose.Model;
using Skep.Images;
using Skep.Images.Builds;
using Skep.Images.Export;
using Skep.Operations.Sources;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Stacks;
using Skep.Stacks.Engine;

namespace Skep.Operations.Builds;

/// <summary>Brings the images that a project builds into the built-in registry, unless it has them already.</summary>
internal sealed class BuiltImages : IPreparation, IAsyncDisposable
{
    private const int PushesAtOnce = 3;

    private readonly ComposeProject _compose;
    private readonly ProjectBuilds _builds;
    private readonly StoreService _service;
    private readonly OperationContext _context;
    private readonly List<(string Name, string Tag, ImageArchive Archive)> _missing = [];

    /// <summary>Images that the registry has without the hash of their inputs.</summary>
    private readonly List<(ImageRecord Image, string Tag)> _untagged = [];
    private readonly List<string> _lines = [];
    private readonly List<string> _kept = [];
    private StoreClient? _store;
    private LocalDocker? _docker;
    private ImageExport? _export;
    private string _prefix = "";

    public BuiltImages(ComposeProject compose, ProjectBuilds builds, StoreService service, OperationContext context)
    {
        (_compose, _builds, _service, _context) = (compose, builds, service, context);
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
        // A build on a manager's engine is lost with that manager, and begins again on the next one.
        return await api.RetryAsync(async () =>
        {
            await ForgetBuildAsync();
            var docker = _docker = await LocalDocker.ForAsync(api, host, cancellation);
            return await docker.WatchAsync(stop => BuildOnAsync(docker, users, api, rebuilds, stop), cancellation);
        }, cancellation);
    }

    /// <returns>Null unless it was just built, and is yet to be pushed.</returns>
    public ImageArchive? FindUnpushed(string reference) =>
        _missing.Select(image => image.Archive).FirstOrDefault(archive => reference.EndsWith(archive.Root.Digest, StringComparison.Ordinal));

    public Task<IEnumerable<string>> PlanAsync(DeployPlan plan, CancellationToken cancellation)
    {
        List<string> lines = plan.IsEmpty ? [] : [.. _lines];
        if (_kept.Count > 0 && !plan.IsEmpty)
            lines.Add($"keep    {string.Join(", ", _kept)}  (already built from these sources. For newer base images: --rebuild)");
        foreach (var same in _missing.GroupBy(image => image.Archive, image => TitleOf(image.Name, image.Tag)))
        {
            var size = same.Key.Parts.Where(part => part.From >= 0).Sum(part => part.Size);
            lines.Add($"push    {string.Join(", ", same)}  (at most {PushProgress.Size(size)})");
        }
        return Task.FromResult<IEnumerable<string>>(lines);
    }

    /// <summary>Pushes what the registry lacks. It stays after a failure, for the next attempt.</summary>
    public async Task RunAsync(DeployPlan plan, CancellationToken cancellation)
    {
        if (_missing.Count + _untagged.Count == 0)
            return;
        _store?.Dispose();
        _store = await _service.NeedAsync(cancellation);
        foreach (var (image, tag) in _untagged)
        {
            try
            {
                await _store.TagAsync(image, tag, cancellation);
            }
            catch (DockerException e) when (e.Status == 403)
            {
                // The image has host access, so only admins tag it. The tag would only have spared the next build.
            }
        }
        _untagged.Clear();
        var (status, images) = (_context.NewStatusLine(), _missing.GroupBy(image => image.Archive).ToList());
        var pushes = Concurrently.ForEachAsync(images, PushesAtOnce, async (same, stop) =>
        {
            foreach (var (name, tag, archive) in same)
                await _store.PushAsync(archive, name, tag, isDeployed: true, progress: null, stop);
        }, cancellation);
        await status.DuringAsync(pushes, () => $"pushing: {PushProgress.Size(_store.SentBytes)} uploaded");
        if (AreMissing)
            status.Report($"pushed {string.Join(", ", _missing.Select(one => one.Name))}, uploaded {PushProgress.Size(_store.SentBytes)}");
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
            _context.Report($"note: old images were not removed; the next deployment retries: {e.Message}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await ForgetBuildAsync();
        _store?.Dispose();
    }

    private async Task<bool> BuildOnAsync(
        LocalDocker docker, ILookup<string, WantedService> users, DockerApi api, bool rebuilds, CancellationToken cancellation)
    {
        var records = _store is null ? [] : await _store.ListAsync(cancellation);
        var nodes = await api.Nodes.ListAsync(cancellation);
        var running = await api.Services.ListAsync(cancellation, Filter.Stack(Project.Name));
        List<Types.ServiceSpec> Present(string key) =>
            [.. running.Select(service => service.Spec).Where(spec => users[key].Any(user => user.Name == spec.Name))];
        StoredBuilds Stored(string key) =>
            new(records.Where(record => record.Name == NameOf(key)), Present(key).Select(spec => spec.Image()));

        var builder = new ImageBuilder(_compose, _builds, docker, _context.Output);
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
            _kept.Add(record.Name);
        }
        if (needed.Count == 0)
            return true;

        var names = needed.ConvertAll(build => NameOf(build.Key));
        _export = new(_context, docker, async stop =>
            _store is null || rebuilds ? [] : await KnownLayers.ReadAsync(_store, records, names, stop));
        var commit = Commit.OfAsync(_compose.Sources.Folder, cancellation);
        var built = await BuildOnceAsync(builder, needed, rebuilds, Stored, cancellation);
        var archives = await _export.FinishAsync(cancellation);
        foreach (var (build, id) in built)
            Use(build, users[build.Key], Place(build, id, BuiltTag.Of(await commit, build.Hash, id), Stored(build.Key), archives));
        return true;
    }

    private async Task ForgetBuildAsync()
    {
        if (_export is not null)
            await _export.DisposeAsync();
        _docker?.Dispose();
        (_export, _docker) = (null, null);
        _lines.Clear();
        _kept.Clear();
        _missing.Clear();
        _untagged.Clear();
    }

    private static string TitleOf(string name, string tag) => PlanText.ShortImage($"{StoreService.Registry}/{name}:{tag}");

    /// <summary>Of identical builds only one runs. Compose would label each image with its service, and so make them differ.</summary>
    private async Task<List<(ImageBuild Build, string Id)>> BuildOnceAsync(
        ImageBuilder builder, List<ImageBuild> needed, bool rebuilds, Func<string, StoredBuilds> stored, CancellationToken cancellation)
    {
        var twins = needed.GroupBy(build => (_builds.RecipeOf(build.Key), build.Hash ?? build.Key)).ToDictionary(same => same.First().Key);
        foreach (var same in twins.Values.Where(same => same.Count() > 1))
            _context.Report($"{string.Join(", ", same.Select(build => build.Key))} have the same build, which runs once");
        List<(ImageBuild, string)> built = [];
        var images = builder.BuildAsync([.. twins.Values.Select(same => same.First())], rebuilds, _export!.NewName, cancellation);
        await foreach (var (build, image) in images)
        {
            built.AddRange(twins[build.Key].Select(twin => (twin with { Hash = build.Hash }, image.Id)));
            if (twins[build.Key].Any(twin => stored(twin.Key).WithId(image.Id) is null))
                _export.Add(image.Id);
        }
        return built;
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
            _context.Report(
                $"warning: {key} is built for {string.Join(", ", given)}, but its nodes are {string.Join(", ", ofNodes)}. "
                    + "Check 'platform' and 'build.platforms' in the Compose file");
        }
        return ofNodes[0];
    }

    /// <returns>The name by which nodes pull the image.</returns>
    private string Place(ImageBuild build, string id, string tag, StoredBuilds stored, IReadOnlyDictionary<string, ImageArchive> archives)
    {
        // The builder's cache has given an image that the registry has, so nothing changes in the cluster.
        if (stored.WithId(id) is { } found)
        {
            if (build.Hash is not null)
                _untagged.Add((found, tag));
            return stored.ReferenceOf(found);
        }
        var archive = archives[id];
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
