using Skep.Monitor;

namespace Skep.Images;

/// <summary>The service that keeps a cluster's images. Its program is this one, in an image that the store itself hands to further nodes.</summary>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
/// <param name="say">Tells the user what goes on.</param>
public sealed class StoreService(DockerApi api, string? host, Action<string> say)
{
    /// <summary>Engines trust registries at their own address without TLS, and the published port is there on every node.</summary>
    public const string Registry = "127.0.0.1:9326";

    public const int Port = 9326;
    public const string FullName = $"{Stack}_store";

    internal const string Stack = "skep-images";
    internal const string KeyName = $"{Stack}_key";
    private const string ProgramName = "skep";
    private const int MostStores = 3;

    private static readonly TimeSpan UnusedLife = TimeSpan.FromHours(1);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PortPatience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan UpdateBegins = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    /// <summary>Opens the store; null if the cluster has none.</summary>
    public async Task<StoreClient?> FindAsync(CancellationToken cancellation) =>
        await ServiceAsync(cancellation) is { } service && await KeyAsync(cancellation) is { } key ? await OpenAsync(key, ImageOf(service), cancellation) : null;

    /// <summary>What lets nodes pull from the store; null if the cluster has none.</summary>
    public async Task<RegistryCredentials?> CredentialsAsync(CancellationToken cancellation) =>
        await KeyAsync(cancellation) is { } key ? new RegistryCredentials(Registry, StoreKey.User, key.ReadPassword) : null;

    /// <summary>The program that the store has, of whatever version; null if the cluster has no store.</summary>
    public async Task<(string Image, RegistryCredentials? Credentials)?> FindProgramAsync(CancellationToken cancellation) =>
        await ServiceAsync(cancellation) is { } service ? (ImageOf(service), await CredentialsAsync(cancellation)) : null;

    /// <summary>Gives the store this program, from where other services can have it too.</summary>
    /// <returns>The program's image, and what lets nodes pull it.</returns>
    public async Task<(string Image, RegistryCredentials Credentials)> NeedProgramAsync(CancellationToken cancellation)
    {
        // Stores on every node have a program that was put there by hand, and keep it.
        if ((await ServiceAsync(cancellation))?.Spec.Mode.Global is not null)
            return await NeedImageAsync(ProgramImage.OfThisProgram(), ProgramName, cancellation);
        using var store = await UpAsync(new StoreOptions(), cancellation);
        return (ImageOf((await ServiceAsync(cancellation))!), (await CredentialsAsync(cancellation))!);
    }

    /// <summary>Gives the cluster another image with this program, and the manager's engine too.</summary>
    /// <param name="name">Its name, without the registry.</param>
    /// <returns>The image, and what lets nodes pull it.</returns>
    public async Task<(string Image, RegistryCredentials Credentials)> NeedImageAsync(ProgramImage image, string name, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(image);
        using var store = await NeedAsync(cancellation);
        await PushAsync(store, image, name, cancellation);
        return (await LoadAsync(image, name, cancellation), (await CredentialsAsync(cancellation))!);
    }

    /// <summary>Opens the store, which is made if there is none, and fits it to the nodes that there are now.</summary>
    public async Task<StoreClient> NeedAsync(CancellationToken cancellation)
    {
        // As long as only one node has the program, the store is not finished.
        if (await ServiceAsync(cancellation) is not { } service || service.Spec.TaskTemplate.Placement?.Constraints is { Count: > 0 })
            return await UpAsync(new StoreOptions(), cancellation);
        if (service.Spec.Mode.Replicated is { } replicated && replicated.Replicas != await StoresAsync(service.Spec, cancellation))
            await PutAsync(service, service.Spec, cancellation);
        return (await FindAsync(cancellation))!;
    }

    /// <summary>Brings the store, or gives the present one this program.</summary>
    public async Task<StoreClient> UpAsync(StoreOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (await api.NamespaceAsync(cancellation) is { Length: > 0 } space)
            throw new CommandException($"namespace {space} has no image store. Push what you build to a registry, and name it with image: in the Compose file");
        var info = await api.ReadAsync<Types.SystemInfo>("/info", cancellation);
        var node = info.Swarm.NodeID is { Length: > 0 } id ? id : throw new CommandException("this manager has no engine, which the image store needs: use another manager");
        var present = await ServiceAsync(cancellation);
        if (present?.Spec.Mode.Global is not null)
            options = options with { IsEverywhere = true };
        if (options is { IsEverywhere: true, Image: null })
            throw new CommandException("without a routing mesh, nodes do not get the store's program from each other: 'skep monitor image | docker load' on each node, and name it here with --image");
        if (options.IsEverywhere || (present is null && options.Image is null))
            await DrainedNodes.NeedAsync(api, options.IsEverywhere ? Docker.Constraint.OnManager : $"node.id=={node}", "the image store", say, cancellation);
        var key = await NeedKeyAsync(cancellation);
        var program = options.Image ?? await LoadProgramAsync(info, cancellation);
        var spec = new StoreSpec(program, (await KeyConfigAsync(cancellation))!.ID, await NetworkAsync(cancellation), options);
        say(present is null ? $"the cluster gets an image store, {FullName}" : $"{FullName} gets the program {program}");
        if (present is null)
            await api.SendAsync("/services/create", spec.ToSpec(options.Image is null ? node : null), cancellation, Credentials(key));
        var store = await AwaitAsync(key, program, cancellation);
        if (options.Image is null)
            await PushAsync(store, ProgramImage.OfThisProgram(), ProgramName, cancellation);
        await PutAsync((await ServiceAsync(cancellation))!, spec.ToSpec(), cancellation);
        return store;
    }

    /// <summary>Who needs which image.</summary>
    public async Task<ImageUsers> UsersAsync(CancellationToken cancellation) => new(await api.ListAsync<Types.Service>("/services", cancellation));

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

    private static string ImageOf(Types.Service service) => service.Spec.TaskTemplate.ContainerSpec!.Image;

    /// <summary>How many stores there should be: up to three, on nodes that can run the program, or one on each.</summary>
    private async Task<ulong> StoresAsync(Types.ServiceSpec spec, CancellationToken cancellation)
    {
        var processor = spec.TaskTemplate.Placement?.Platforms?.FirstOrDefault()?.Architecture;
        var nodes = (await api.ListAsync<Types.Node>("/nodes", cancellation)).Count(node => Docker.DockerLabels.NamespaceOf(node) is null && node.Status.State == "ready" && node.Spec.Availability == "active" && (processor is null || node.Description.Platform.Architecture == processor));
        return (ulong)(spec.Mode.Replicated is null ? nodes : Math.Clamp(nodes, 1, MostStores));
    }

    /// <summary>Gives the service these settings, and waits until all stores run with them. Whoever pushes then finds them all.</summary>
    private async Task PutAsync(Types.Service service, Types.ServiceSpec spec, CancellationToken cancellation)
    {
        var stores = await StoresAsync(spec, cancellation);
        if (spec.Mode.Replicated is { } replicated)
            replicated.Replicas = stores;
        await api.SendAsync($"/services/{service.ID}/update?version={service.Version.Index}", spec, cancellation, Credentials(await NeedKeyAsync(cancellation)));
        for (var began = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(began) < Patience; await Task.Delay(Pause, cancellation))
        {
            // A manager begins an update within this time.
            var mayHaveBegun = TimeProvider.System.GetElapsedTime(began) > UpdateBegins;
            if (mayHaveBegun && (ulong)await RunningAsync(cancellation) >= stores && (await ServiceAsync(cancellation))?.UpdateStatus?.State != "updating")
                return;
        }
        say($"not all {stores} image stores run yet. See why: docker service ps --no-trunc {FullName}");
    }

    /// <summary>Nodes pull the program from the store itself. They always get the same credentials: with others, the tasks that run would be replaced.</summary>
    private static (string, string) Credentials(StoreKey key) => ("X-Registry-Auth", new RegistryCredentials(Registry, StoreKey.User, key.ReadPassword).Header);

    private async Task<Types.Service?> ServiceAsync(CancellationToken cancellation) => (await api.ListAsync<Types.Service>("/services", cancellation, ("name", FullName))).FirstOrDefault(service => service.Spec.Name == FullName);

    private async Task<Types.Config?> KeyConfigAsync(CancellationToken cancellation) => (await api.ListAsync<Types.Config>("/configs", cancellation, ("name", KeyName))).FirstOrDefault(config => config.Spec.Name == KeyName);

    private async Task<StoreKey?> KeyAsync(CancellationToken cancellation) => await KeyConfigAsync(cancellation) is { } config ? new StoreKey(config.Spec.Data ?? []) : null;

    /// <summary>The key is no part of the stack: services have its password, and it must outlive the store.</summary>
    private async Task<StoreKey> NeedKeyAsync(CancellationToken cancellation)
    {
        if (await KeyAsync(cancellation) is { } present)
            return present;
        await api.CreateAsync("/configs/create", new Types.ConfigSpec { Name = KeyName, Data = StoreKey.Make() }, cancellation);
        return (await KeyAsync(cancellation))!;
    }

    private async Task<string> NetworkAsync(CancellationToken cancellation) =>
        (await api.ListAsync<Types.NetworkResource>("/networks", cancellation, ("name", Stack))).FirstOrDefault(network => network.Name == Stack)?.Id
        ?? await api.CreateAsync("/networks/create", new Types.NetworkCreateRequest { Name = Stack, Driver = "overlay", Labels = StoreSpec.Labels }, cancellation);

    /// <summary>Puts the program on the manager's engine.</summary>
    private async Task<string> LoadProgramAsync(Types.SystemInfo info, CancellationToken cancellation)
    {
        if (info.Architecture is { Length: > 0 } other && other != StoreSpec.Processor)
            throw new CommandException($"this skep runs on {StoreSpec.Processor}, and the manager has {other}: type 'skep image up' on a host like that once, or give the store's program with --image");
        return await LoadAsync(ProgramImage.OfThisProgram(), ProgramName, cancellation);
    }

    private async Task<string> LoadAsync(ProgramImage program, string called, CancellationToken cancellation)
    {
        var name = $"{Registry}/{called}:{program.Tag}";
        await program.LoadAsync(api, name, cancellation);
        await ProgramCopies.BringAsync(api, program, name, say, cancellation);
        return name;
    }

    /// <summary>From the store, further nodes get the program too.</summary>
    private static async Task PushAsync(StoreClient store, ProgramImage program, string name, CancellationToken cancellation)
    {
        var file = Path.GetTempFileName();
        await using (var output = File.Create(file))
            program.WriteTo(output, $"{Registry}/{name}:{program.Tag}");
        using var archive = await ImageArchive.OpenAsync(file, cancellation);
        await store.PushAsync(archive, name, program.Tag, isDeployed: true, progress: null, cancellation);
    }

    /// <exception cref="CommandException">The store does not start, or its port leads nowhere.</exception>
    private async Task<StoreClient> AwaitAsync(StoreKey key, string image, CancellationToken cancellation)
    {
        var (began, running) = (TimeProvider.System.GetTimestamp(), (long?)null);
        for (; ; await Task.Delay(Pause, cancellation))
        {
            var store = await OpenAsync(key, image, cancellation);
            try
            {
                await store.ListAsync(cancellation);
                return store;
            }
            catch (CommandException e)
            {
                store.Dispose();
                if (await RunningAsync(cancellation) > 0)
                    running ??= TimeProvider.System.GetTimestamp();
                if (running is { } since && TimeProvider.System.GetElapsedTime(since) > PortPatience)
                    throw new CommandException($"the image store runs, but port {Port} of the manager's node does not lead to it. If its kernel has no IPVS: docker stack rm skep-images, then 'skep image up --every-node'. {e.Message}");
                if (TimeProvider.System.GetElapsedTime(began) > Patience)
                    throw new CommandException($"the image store does not start. See why: docker service ps --no-trunc {FullName}");
            }
        }
    }

    /// <summary>How many stores run.</summary>
    private async Task<int> RunningAsync(CancellationToken cancellation) =>
        (await api.ListAsync<Types.Task>("/tasks", cancellation, ("service", FullName), ("desired-state", "running"))).Count(task => task.Status.State == "running");

    /// <summary>The way leads through a container on the manager's node, so it is there wherever the Docker API is reached, and needs no open port.</summary>
    private async Task<StoreClient> OpenAsync(StoreKey key, string image, CancellationToken cancellation)
    {
        var found = await api.ListAsync<Types.IdResponse>("/images/json", cancellation, ("reference", image));
        var program = found.Count > 0 ? image : await LoadProgramAsync(await api.ReadAsync<Types.SystemInfo>("/info", cancellation), cancellation);
        return new StoreClient(key, _ => ValueTask.FromResult(DockerStream.Open(host, "run", "-i", "--rm", "--network", "host", "--userns", "host", "--log-driver", "none", "--read-only", "--cap-drop", "ALL", program, "image", "connect")));
    }
}
