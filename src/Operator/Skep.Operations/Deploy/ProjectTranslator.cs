using System.Text.Json.Nodes;
using Skep.Client;
using Skep.Compose;
using Skep.Compose.Model;
using Skep.Images;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.Planning.Takeover;
using Skep.Stacks;
using Skep.Stacks.Engine;
using Skep.Stacks.Projects;
using Skep.Stacks.Records;
using Skep.Volumes;

namespace Skep.Operations.Deploy;

/// <summary>Reads what a translation must know of the cluster, and provides the images that its shipped folders need.</summary>
internal sealed class ProjectTranslator(DockerApi api, StoreService store, IProjectFiles files, TextWriter output) : IPreparation
{
    private const int ImagesAtOnce = 8;

    private ProjectState _state = new();
    private Deployment? _deployment;
    private bool _hasRegistry = true;

    public required ProjectRecords Records { get; init; }

    public required Func<string, ImageArchive?> FindUnpushed { get; init; }

    /// <inheritdoc cref="ProjectState.FromCompose"/>
    public IReadOnlyList<ComposeData> FromCompose { get; init; } = [];

    /// <param name="select">Chooses the services to deploy.</param>
    public async Task<Deployment> TranslateAsync(Project project, Func<Deployment, Deployment> select, CancellationToken cancellation)
    {
        var (running, releases, volumes) = Records;
        _state = new()
        {
            Running = running.ToDictionary(service => service.Spec.Name, service => service.Spec),
            Released = (releases.Current?.Content?.Services ?? []).ToDictionary(service => service.Name, service => service.Spec),
            FromCompose = FromCompose,
            Volumes = volumes.Keys.ToHashSet(),
        };
        Deployment Translate(ProjectState state) => _deployment = select(Translation.Of(project, files, _state = state));
        var deployment = Translate(_state);
        // Registries limit their requests, so the images of unchanged services are not read.
        var changed = deployment.Services.Where(service => project.Services.ContainsKey(service.Key) && !Runs(service.Spec));
        if (changed.Select(service => service.Spec.Image()).Distinct().ToList() is [_, ..] images)
            deployment = Translate(_state with { Images = await ReadAsync(images, cancellation) });
        return deployment.WantsSystemImage && await SystemImageAsync(cancellation) is { } name
            ? Translate(_state with { SystemImage = name })
            : deployment;
    }

    public Task<IEnumerable<string>> PlanAsync(DeployPlan plan, CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<string>>(!_hasRegistry && UsesSystemImage(plan)
            ? ["start   the built-in registry, which Skep needs to copy the project's folders to the nodes"]
            : []);

    public async Task RunAsync(DeployPlan plan, CancellationToken cancellation)
    {
        if (!UsesSystemImage(plan))
            return;
        await store.EnsureImageAsync(given: null, cancellation);
        var layers = Changed(plan).SelectMany(service => service.Seeds.Select(seed => seed.Layer).Append(service.Layer)).OfType<FileLayer>();
        if (layers.DistinctBy(layer => layer.Image).ToList() is not [_, ..] needed)
            return;
        using var registry = await store.NeedAsync(cancellation);
        var present = (await registry.ListAsync(cancellation)).Select(image => image.Title).ToHashSet();
        foreach (var layer in needed.Where(layer => !present.Contains($"{layer.Repository}:{layer.Tag}")))
        {
            output.WriteLine($"pushing the project's folders as {layer.Repository}:{layer.Tag}");
            await LayeredImage.PushAsync(registry, _state.SystemImage!, layer, cancellation);
        }
    }

    /// <summary>Removes former versions of the shipped folders from the nodes and the registry.</summary>
    public async Task CleanUpAsync(DeployPlan plan, CancellationToken cancellation)
    {
        var former = plan.Services.Where(step => step.IsChange).Select(step => step.Present).Concat(plan.Removed);
        if (!former.Any(service => service?.Spec.IsFileService() == true))
            return;
        try
        {
            if (await store.FindProgramAsync(cancellation) is not var (image, credentials))
                return;
            output.WriteLine("removing former versions of the project's folders");
            await ((await api.PermitAsync(cancellation)).IsConfined
                ? new ManagerVolumes(new(api, TimeProvider.System, new LineProgress(output.WriteLine)), plan.Project)
                    .PruneFilesAsync(cancellation)
                : FileVolumeCleanup.RunAsync(api, new(_state.SystemImage ?? image, credentials), plan.Project, cancellation));
            using var registry = await store.FindAsync(cancellation);
            await store.SweepAsync(registry!, cancellation);
        }
        catch (CommandException e)
        {
            output.WriteLine($"note: former versions of the project's folders stay on the nodes for now: {e.Message.TrimEnd('.')}. "
                + "Skep retries their removal when the folders next change");
        }
    }

    private static ImageSettings? SettingsOf(JsonObject? config) => config is null ? null : new(
        [.. (config["Volumes"] as JsonObject ?? []).Select(volume => volume.Key)],
        Words(config["Cmd"]),
        HasHealthCheck: (config["Healthcheck"] as JsonObject)?["Test"] is JsonArray { Count: > 0 } test && $"{test[0]}" != "NONE",
        RunsAsRoot: $"{config["User"]}".Split(':')[0] is "" or "0" or "root")
    {
        Entrypoint = Words(config["Entrypoint"]),
        HealthCheck = CheckOf(config["Healthcheck"] as JsonObject ?? []),
        ExposedPorts = [.. (config["ExposedPorts"] as JsonObject ?? []).Select(port => port.Key)],
        IsNextJs = $"{config["User"]}".Split(':')[0] == "nextjs"
            || Words(config["Env"]).Exists(variable => variable.StartsWith("NEXT_", StringComparison.Ordinal)),
        SetsHostname = Words(config["Env"]).Exists(variable => variable.StartsWith("HOSTNAME=", StringComparison.Ordinal)),
    };

    private static Types.HealthConfig CheckOf(JsonObject check)
    {
        long Duration(string name) => check[name] is JsonValue value && value.TryGetValue(out long nanoseconds) ? nanoseconds : 0;
        return new()
        {
            Test = Words(check["Test"]) is [_, ..] test ? test : ["NONE"],
            Interval = Duration("Interval"),
            StartPeriod = Duration("StartPeriod"),
            StartInterval = Duration("StartInterval"),
        };
    }

    private static List<string> Words(JsonNode? list) => [.. (list as JsonArray ?? []).Select(word => $"{word}")];

    private IEnumerable<WantedService> Changed(DeployPlan plan) =>
        _deployment!.Services.Where(service => plan.Services.Any(step => step.Name == service.Name && step.IsChange));

    private bool UsesSystemImage(DeployPlan plan) =>
        _state.SystemImage is not null && Changed(plan).Any(service => service.Spec.IsFileService() || service.Seeds.Count > 0);

    private bool Runs(Types.ServiceSpec spec) => Labels.VersionOf(_state.Running.GetValueOrDefault(spec.Name)) == Labels.VersionOf(spec);

    private async Task<Dictionary<string, ImageSettings?>> ReadAsync(List<string> images, CancellationToken cancellation)
    {
        using var configs = new ImageConfigs(api);
        var settings = new Dictionary<string, ImageSettings?>();
        var byIsBuiltIn = images.ToLookup(image => image.StartsWith($"{StoreService.Registry}/", StringComparison.Ordinal));
        foreach (var batch in byIsBuiltIn[false].Chunk(ImagesAtOnce))
        {
            foreach (var (image, config) in batch.Zip(await Task.WhenAll(batch.Select(image => configs.FindAsync(image, cancellation)))))
                settings[image] = SettingsOf(config);
        }
        foreach (var image in byIsBuiltIn[true])
            settings[image] = SettingsOf(await ReadStoredAsync(image, cancellation));
        return settings;
    }

    private async Task<JsonObject?> ReadStoredAsync(string image, CancellationToken cancellation)
    {
        if (FindUnpushed(image) is { } archive)
            return await StoredConfigs.ReadAsync(archive, cancellation);
        try
        {
            using var registry = await store.FindAsync(cancellation);
            return registry is null ? null : await StoredConfigs.ReadAsync(registry, image, cancellation);
        }
        catch (CommandException)
        {
            return null;
        }
    }

    /// <returns>Null if this user cannot bring it to the nodes.</returns>
    private async Task<string?> SystemImageAsync(CancellationToken cancellation)
    {
        try
        {
            if (await api.NamespaceAsync(cancellation) is not "")
                return null;
            var name = await new SystemImageLoader(api, SystemImage.Find(), output.WriteLine).NameAsync(cancellation);
            // Only admins may use the manager's engine.
            await SystemImageLoader.HasAsync(api, name, cancellation);
            _hasRegistry = await store.FindProgramAsync(cancellation) is not null;
            return name;
        }
        catch (CommandException)
        {
            return null;
        }
    }
}
