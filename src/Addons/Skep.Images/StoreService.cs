using Skep.Docker;
using Skep.Stacks;
using Skep.Stacks.Records;

namespace Skep.Images;

/// <summary>Finds and opens the built-in registry of a cluster. <see cref="StoreSetup"/> creates and changes it.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
/// <param name="say">Tells the user what goes on.</param>
public sealed class StoreService(DockerApi api, string? host, Action<string> say)
{
    public const string Registry = BuiltInRegistry.Address;
    public const int Port = 9326;
    public const string FullName = BuiltInRegistry.Service;

    internal const string Stack = BuiltInRegistry.Stack;
    internal const string KeyName = BuiltInRegistry.KeyConfig;

    private static readonly TimeSpan UnusedLife = TimeSpan.FromHours(1);

    private bool? _isRelayed;

    /// <summary>Whether admins use the manager's relay too, which needs no container, but serves only images.</summary>
    public bool PrefersManager { get; init; }

    private StoreSetup Setup => new(api, this, say);

    /// <summary>Opens the store; null if the cluster has none.</summary>
    /// <exception cref="CommandException">It has one, which is down.</exception>
    public async Task<StoreClient?> FindAsync(CancellationToken cancellation)
    {
        if (await IsLimitedAsync(cancellation))
            return Relayed();
        if (await ServiceAsync(cancellation) is not { } service || await KeyAsync(cancellation) is not { } key)
            return null;
        if (await RunningAsync(cancellation) == 0)
            throw new CommandException("the built-in registry has no running task. To repair it: skep image up");
        return PrefersManager && (_isRelayed ??= await ManagerRegistry.AnswersAsync(api, cancellation))
            ? Relayed()
            : await OpenAsync(key, ImageOf(service), cancellation);
    }

    /// <summary>How the names of this user's repositories begin.</summary>
    public async Task<string> PrefixAsync(CancellationToken cancellation) => BuiltInRegistry.PrefixOf((await api.PermitAsync(cancellation)).Namespace);

    /// <summary>What lets nodes pull from the store; null if the cluster has none, or the managers add it for this user.</summary>
    public async Task<RegistryCredentials?> CredentialsAsync(CancellationToken cancellation) =>
        await KeyAsync(cancellation) is { } key ? new RegistryCredentials(Registry, StoreKey.User, key.ReadPassword) : null;

    /// <summary>The program that the store has, of whatever version; null if the cluster has no store.</summary>
    public async Task<(string Image, RegistryCredentials? Credentials)?> FindProgramAsync(CancellationToken cancellation) =>
        await ServiceAsync(cancellation) is { } service ? (ImageOf(service), await CredentialsAsync(cancellation)) : null;

    /// <summary>The image for one of Skep's own services. The system image is made available to all nodes first.</summary>
    /// <param name="given">The value of --image; null for the system image.</param>
    /// <param name="isDryRun">Whether only its name is wanted.</param>
    public async Task<ServiceImage> EnsureImageAsync(string? given, CancellationToken cancellation, bool isDryRun = false)
    {
        var name = given ?? await api.RetryAsync(
            () => isDryRun ? SystemImageNameAsync(cancellation) : DistributeSystemImageAsync(cancellation), cancellation);
        if (isDryRun && given is null && await ServiceAsync(cancellation) is null)
            say("start   the built-in registry, which brings Skep's image to the nodes. See: skep image up --dry-run");
        var isOurs = name.StartsWith($"{Registry}/", StringComparison.Ordinal);
        return new(name, isOurs ? await CredentialsAsync(cancellation) : null);
    }

    /// <summary>Opens the store, which is made if there is none, and fits it to the nodes that there are now.</summary>
    public async Task<StoreClient> NeedAsync(CancellationToken cancellation)
    {
        if (await IsLimitedAsync(cancellation))
            return Relayed();
        if (await ServiceAsync(cancellation) is not { } service || StoreSpec.IsPinned(service))
            return await UpAsync(new StoreOptions(), cancellation);
        await new StoreScale(api, this).FitAsync(StoreSpec.ReplicasOf(service), cancellation);
        return (await FindAsync(cancellation))!;
    }

    /// <summary>Creates the registry, repairs it, or gives it another image.</summary>
    public Task<StoreClient> UpAsync(StoreOptions options, CancellationToken cancellation) => Setup.UpAsync(options, cancellation);

    /// <summary>Shows what <see cref="UpAsync"/> would change in the registry's service.</summary>
    public async Task<Planning.DeployPlan> PlanAsync(StoreOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        return await Setup.PlanAsync(options.Image ?? await SystemImageNameAsync(cancellation), options, cancellation);
    }

    /// <summary>Who needs which image.</summary>
    public async Task<ImageUsers> UsersAsync(CancellationToken cancellation) =>
        new(await api.Services.ListAsync(cancellation),
            await new ReleaseStore(api).ReadAllAsync(cancellation));

    /// <summary>Removes the images of deployments that no service needs any more. Somebody may be about to use those that have just come.</summary>
    public async Task SweepAsync(StoreClient store, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(store);
        var users = await UsersAsync(cancellation);
        foreach (var image in await store.ListAsync(cancellation))
        {
            if (image.IsDeployed && users.Of(image).Count == 0 && DateTimeOffset.UtcNow - image.Changed > UnusedLife)
                await store.RemoveAsync(image, cancellation);
        }
    }

    internal static string ImageOf(Types.Service service) => service.Spec.TaskTemplate.ContainerSpec!.Image;

    internal async Task<Types.Service?> ServiceAsync(CancellationToken cancellation) =>
        await api.Services.FindByNameAsync(FullName, cancellation);

    internal async Task<Types.Config?> KeyConfigAsync(CancellationToken cancellation) =>
        await api.ConfigRecords.FindAsync(KeyName, cancellation);

    internal async Task<StoreKey?> KeyAsync(CancellationToken cancellation) => await KeyConfigAsync(cancellation) is { Spec.Data: [_, ..] key } ? new StoreKey(key) : null;

    /// <summary>With those that have ended.</summary>
    internal Task<IReadOnlyList<Types.Task>> TasksAsync(CancellationToken cancellation) =>
        api.Tasks.ListAsync(cancellation, Filter.Service(FullName));

    /// <summary>How many stores run.</summary>
    /// <param name="node">The only node that counts; null for all.</param>
    internal async Task<int> RunningAsync(CancellationToken cancellation, string? node = null) =>
        (await api.Tasks.ListAsync(cancellation, Filter.Service(FullName), Filter.DesiredRunning))
            .Count(task => task.Status.State == TaskState.Running && (node is null || task.NodeID == node));

    /// <summary>The way leads through a container on the manager's node, so it is there wherever the Docker API is reached, and needs no open port.</summary>
    internal async Task<StoreClient> OpenAsync(StoreKey key, string image, CancellationToken cancellation)
    {
        var (manager, program) = (api.Endpoint, await api.RetryAsync(() => RelayImageAsync(image, cancellation), cancellation));
        async ValueTask<Stream> ConnectAsync(CancellationToken stop)
        {
            if (api.Endpoint is var current && current != manager)
                (manager, program) = (current, await RelayImageAsync(image, stop));
            var relay = RunOnManager(program, "connect");
            return new ManagerWatch(api).Guard(relay);
        }
        return new StoreClient(key, ConnectAsync) { Cluster = api };
    }

    /// <summary>The registry's own image if the manager has it, or else the system image.</summary>
    internal async Task<string> RelayImageAsync(string image, CancellationToken cancellation) =>
        await SystemImageLoader.HasAsync(api, image, cancellation)
            ? image
            : SystemImage.NameOf(await new SystemImageLoader(api, SystemImage.Find(), say).LoadOnManagerAsync(cancellation));

    /// <summary>Runs a command of skep image in the manager's own network.</summary>
    internal Stream RunOnManager(string image, string command) => DockerStream.Open(
        api.Endpoint ?? DockerEndpoint.Find(host),
        "run", "-i", "--rm", "--network", "host", "--userns", "host", "--log-driver", "none", "--read-only",
        "--cap-drop", "ALL", image, "image", command);

    private StoreClient Relayed() => new(new ManagerRegistry(api)) { Cluster = api };

    /// <summary>Only admins of the whole cluster get the key, and may run the relay on the manager's engine.</summary>
    private async Task<bool> IsLimitedAsync(CancellationToken cancellation) => await api.PermitAsync(cancellation) != Docker.Access.Permit.All;

    private Task<string> SystemImageNameAsync(CancellationToken cancellation) =>
        new SystemImageLoader(api, SystemImage.Find(), say).NameAsync(cancellation);

    /// <returns>The image's name.</returns>
    private async Task<string> DistributeSystemImageAsync(CancellationToken cancellation)
    {
        await StoreSetup.RefuseInNamespaceAsync(api, cancellation);
        var distribution = await SystemImageDistribution.BeginAsync(api, say, cancellation);
        if (await ServiceAsync(cancellation) is not { } service || StoreSpec.IsPinned(service))
        {
            var setup = new StoreSetup(api, this, say, showsPlans: false);
            using var created = await setup.UpAsync(new StoreOptions(), cancellation, distribution);
            return distribution.Name;
        }
        try
        {
            if (await RunningAsync(cancellation) == 0)
                throw new CommandException("none of its tasks is running");
            using var store = await NeedAsync(cancellation);
            await distribution.PushAsync(store, cancellation);
        }
        catch (CommandException e)
        {
            // Backups and routes must not depend on the registry where hosts have the image themselves.
            say($"warning: the built-in registry is unavailable: {e.Message}. Only nodes that have the system image "
                + "already can start this service. To repair the registry: skep image up");
        }
        return distribution.Name;
    }
}
