using Skep.Docker;
using Skep.Stacks;

namespace Skep.Images;

/// <summary>Creates, repairs, upgrades and resizes the service of the built-in registry.</summary>
/// <param name="log">Reports progress.</param>
internal sealed class StoreSetup(DockerApi api, StoreService registry, Action<string> log)
{
    private const int MaxReplicas = 3;
    private const string Inspect = $"docker service ps --no-trunc {StoreService.FullName}";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PortTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Tasks may be rejected for this long: a host reloads a pruned image, and a node opens the port, in seconds.</summary>
    private static readonly TimeSpan RejectionGracePeriod = TimeSpan.FromSeconds(45);

    /// <summary>A manager begins an update within this time.</summary>
    private static readonly TimeSpan UpdateDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    public static async Task RefuseInNamespaceAsync(DockerApi api, CancellationToken cancellation)
    {
        if (await api.NamespaceAsync(cancellation) is { Length: > 0 } space)
            throw new CommandException(
                $"namespace {space} cannot use the built-in registry. Push the image to another registry, and name it "
                + "with image: in the Compose file");
    }

    /// <param name="system">The system image, if its distribution has begun already.</param>
    public async Task<StoreClient> UpAsync(StoreOptions options, CancellationToken cancellation, SystemImageDistribution? system = null)
    {
        await RefuseInNamespaceAsync(api, cancellation);
        var info = await api.ReadAsync<Types.SystemInfo>("/info", cancellation);
        if (info.Swarm.NodeID is not { Length: > 0 } manager)
            throw new CommandException("this manager has no engine, which the built-in registry needs. Use another manager");
        var present = await registry.ServiceAsync(cancellation);
        options = options with { IsEverywhere = options.IsEverywhere || present?.Spec.Mode.Global is not null };
        if (options.Image is null)
            system ??= await SystemImageDistribution.BeginAsync(api, log, cancellation);
        var image = options.Image ?? system!.Name;
        var key = await EnsureKeyAsync(cancellation);
        var spec = new StoreSpec(image, (await registry.KeyConfigAsync(cancellation))!.ID, await EnsureNetworkAsync(cancellation), options);

        if (options.IsEverywhere)
        {
            await DrainedNodes.NeedAsync(api, Constraint.OnManager, "the built-in registry", log, cancellation);
            await (system?.CopyToHostsAsync(cancellation) ?? Task.CompletedTask);
        }
        // Only a registry that answers can take the new image before it is updated. Any other one is updated first.
        // Without the routing mesh, only the manager's own replica can answer.
        var isUsable = present is not null && !StoreSpec.IsPinned(present) && !StoreSpec.ChangesMode(present, spec.ToSpec());
        var working = isUsable && await registry.RunningAsync(cancellation, options.IsEverywhere ? manager : null) > 0 ? present : null;
        if (working is null)
        {
            // The manager is the one node that is sure to have the image. The others pull it from there.
            var pin = system is null || options.IsEverywhere ? null : manager;
            if (pin is not null)
                await DrainedNodes.NeedAsync(api, $"node.id=={pin}", "the built-in registry", log, cancellation);
            log($"starting the built-in registry ({StoreService.FullName}){(options.IsEverywhere ? " on every node" : "")}");
            await StartAsync(spec.ToSpec(pin), key, cancellation);
            if (pin is not null && !await HasIpvsAsync(image, cancellation))
            {
                log($"the kernel of {info.Name} has no IPVS, so there is no routing mesh");
                return await UpAsync(options with { IsEverywhere = true }, cancellation, system);
            }
        }
        else if (StoreService.ImageOf(working) != image)
        {
            log($"updating the built-in registry to {image}");
        }

        if (system is not null)
        {
            using var store = await ConnectAsync(key, image, cancellation);
            await system.PushAsync(store, cancellation);
        }
        try
        {
            await RollOutAsync(spec.ToSpec(), key, cancellation);
        }
        catch (CommandException e) when (working is not null && StoreService.ImageOf(working) != image)
        {
            log($"rolling the built-in registry back to {StoreService.ImageOf(working)}");
            await RollOutAsync(working.Spec, key, cancellation);
            throw new CommandException($"{e.Message}. It was rolled back");
        }
        return await ConnectAsync(key, image, cancellation);
    }

    /// <summary>Fits the number of replicas to the nodes that there are now.</summary>
    public async Task ResizeAsync(Types.Service service, CancellationToken cancellation)
    {
        if (service.Spec.Mode.Replicated is { } replicated && replicated.Replicas != await ReplicasAsync(service.Spec, cancellation))
            await RollOutAsync(service.Spec, await EnsureKeyAsync(cancellation), cancellation);
    }

    /// <summary>Creates or updates the service, and waits for its first task.</summary>
    /// <exception cref="CommandException">No task starts.</exception>
    private async Task StartAsync(Types.ServiceSpec spec, StoreKey key, CancellationToken cancellation)
    {
        await PutAsync(spec, key, cancellation);
        if (await WaitAsync(replicas: 1, awaitsUpdate: false, cancellation) is { } reason)
            throw new CommandException($"the built-in registry does not start: {reason}");
    }

    /// <summary>Updates the service, and waits until all replicas run. Whoever pushes then finds them all.</summary>
    /// <exception cref="CommandException">The update fails, or no replica runs afterwards.</exception>
    private async Task RollOutAsync(Types.ServiceSpec spec, StoreKey key, CancellationToken cancellation)
    {
        var replicas = await ReplicasAsync(spec, cancellation);
        if (spec.Mode.Replicated is { } replicated)
            replicated.Replicas = replicas;
        await PutAsync(spec, key, cancellation);
        await Task.Delay(UpdateDelay, cancellation);
        var reason = await WaitAsync(replicas, awaitsUpdate: true, cancellation);
        if ((await registry.ServiceAsync(cancellation))?.UpdateStatus?.State == "paused")
            throw new CommandException($"the update of the built-in registry failed: {reason ?? $"a task failed. See: {Inspect}"}");
        if (reason is null)
            return;
        var running = await registry.RunningAsync(cancellation);
        if (running == 0)
            throw new CommandException($"the built-in registry does not start: {reason}");
        log($"warning: {running} of {replicas} replicas of the built-in registry are running: {reason}");
    }

    private async Task PutAsync(Types.ServiceSpec spec, StoreKey key, CancellationToken cancellation)
    {
        var present = await registry.ServiceAsync(cancellation);
        // A service cannot change its mode. The images stay in the nodes' volumes.
        if (present is not null && StoreSpec.ChangesMode(present, spec))
            await api.DeleteAsync($"/services/{present.ID}", cancellation);
        // Nodes always get the same credentials: with others, the tasks that run would be replaced.
        var credentials = new RegistryCredentials(StoreService.Registry, StoreKey.User, key.ReadPassword);
        await new StackObjects(api, StoreService.Stack).PutServiceAsync(StoreSpec.Name, spec, cancellation, credentials);
    }

    /// <returns>Why fewer replicas run; null as soon as enough do.</returns>
    private async Task<string?> WaitAsync(ulong replicas, bool awaitsUpdate, CancellationToken cancellation)
    {
        for (var began = TimeProvider.System.GetTimestamp(); ; await Task.Delay(PollInterval, cancellation))
        {
            var service = await registry.ServiceAsync(cancellation) ?? throw new CommandException($"{StoreService.FullName} was removed meanwhile");
            var tasks = await api.ListAsync<Types.Task>("/tasks", cancellation, ("service", service.ID));
            var running = tasks.Where(task => task is { DesiredState: "running", Status.State: "running" }).ToList();
            if ((ulong)running.Count >= replicas && !(awaitsUpdate && service.UpdateStatus?.State == "updating"))
                return null;
            var waited = TimeProvider.System.GetElapsedTime(began);
            var failed = tasks
                .Where(task => task.Status.State is "rejected" or "failed")
                .Where(task => task.Spec.ContainerSpec?.Image == StoreService.ImageOf(service))
                .Where(task => !running.Exists(other => other.NodeID == task.NodeID) && (ulong)running.Count < replicas)
                .MaxBy(task => task.CreatedAt);
            if (failed is not null && (waited > RejectionGracePeriod || (awaitsUpdate && service.UpdateStatus?.State == "paused")))
                return await ExplainAsync(failed, cancellation);
            if (waited > StartTimeout)
                return $"timed out. See: {Inspect}";
        }
    }

    private async Task<string> ExplainAsync(Types.Task task, CancellationToken cancellation)
    {
        var node = (await api.ReadAsync<Types.Node>($"/nodes/{task.NodeID}", cancellation)).Description.Hostname;
        var isSystemImage = SystemImage.TagOf(task.Spec.ContainerSpec!.Image) is not null;
        return isSystemImage && task.Status.Err.Contains("No such image", StringComparison.Ordinal)
            ? $"{node} lacks the system image. Add the host to cluster.yaml and run 'skep apply', or run: skep monitor image | ssh {node} docker load"
            : $"on {node}: {task.Status.Err}. See: {Inspect}";
    }

    /// <summary>The engine loads the kernel's module when it starts a task with a virtual IP, so ask only after that.</summary>
    private async Task<bool> HasIpvsAsync(string image, CancellationToken cancellation)
    {
        using var answer = new StreamReader(registry.RunOnManager(image, "ipvs"));
        return (await answer.ReadToEndAsync(cancellation)).Trim() != bool.FalseString;
    }

    /// <exception cref="CommandException">The registry's port does not answer on the manager's node.</exception>
    private async Task<StoreClient> ConnectAsync(StoreKey key, string image, CancellationToken cancellation)
    {
        for (var began = TimeProvider.System.GetTimestamp(); ; await Task.Delay(PollInterval, cancellation))
        {
            var store = await registry.OpenAsync(key, image, cancellation);
            try
            {
                await store.ListAsync(cancellation);
                return store;
            }
            catch (CommandException e)
            {
                store.Dispose();
                if (TimeProvider.System.GetElapsedTime(began) > PortTimeout)
                {
                    throw new CommandException($"port {StoreService.Port} of the manager's node does not reach the built-in registry. "
                        + $"If the kernel has no IPVS: skep image up --every-node. {e.Message}");
                }
            }
        }
    }

    /// <summary>Up to three replicas on nodes that can run the image, or one on each.</summary>
    private async Task<ulong> ReplicasAsync(Types.ServiceSpec spec, CancellationToken cancellation)
    {
        var image = new ServiceImage(spec.TaskTemplate.ContainerSpec!.Image);
        // A registry of 0.2.0 runs on one architecture only.
        var only = spec.TaskTemplate.Placement?.Platforms is [var platform] ? platform.Architecture : null;
        var nodes = (await api.ListAsync<Types.Node>("/nodes", cancellation))
            .Where(node => DockerLabels.NamespaceOf(node) is null && node is { Status.State: "ready", Spec.Availability: "active" })
            .Count(node => only is null ? image.RunsOn(node) : node.Description.Platform.Architecture == only);
        return (ulong)(spec.Mode.Replicated is null ? nodes : Math.Clamp(nodes, 1, MaxReplicas));
    }

    /// <summary>The key is no part of the stack: services have its password, and it must outlive the registry.</summary>
    private async Task<StoreKey> EnsureKeyAsync(CancellationToken cancellation)
    {
        if (await registry.KeyAsync(cancellation) is { } present)
            return present;
        await api.CreateAsync("/configs/create", new Types.ConfigSpec { Name = StoreService.KeyName, Data = StoreKey.Make() }, cancellation);
        return (await registry.KeyAsync(cancellation))!;
    }

    private async Task<string> EnsureNetworkAsync(CancellationToken cancellation)
    {
        var networks = await api.ListAsync<Types.NetworkResource>("/networks", cancellation, ("name", StoreService.Stack));
        var wanted = new Types.NetworkCreateRequest { Name = StoreService.Stack, Driver = "overlay", Labels = StoreSpec.Labels };
        return networks.FirstOrDefault(network => network.Name == wanted.Name)?.Id
            ?? await api.CreateAsync("/networks/create", wanted, cancellation);
    }
}
