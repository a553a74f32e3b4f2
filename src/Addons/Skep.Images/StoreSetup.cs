using Skep.Docker;
using Skep.Planning;
using Skep.Stacks;
using Skep.Stacks.Engine;

namespace Skep.Images;

/// <summary>
/// Creates, repairs and upgrades the built-in registry. Its nodes pull its own image from it, so a first
/// deployment on the manager alone comes before the real one.
/// </summary>
/// <param name="log">Reports progress.</param>
/// <param name="showsPlans">False if the user has asked for something else, which needs the registry.</param>
internal sealed class StoreSetup(DockerApi api, StoreService registry, Action<string> log, bool showsPlans = true)
{
    private static readonly TimeSpan PortTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    private readonly StoreScale _scale = new(api, registry);

    private Action<string> Details => showsPlans ? log : _ => { };

    public static async Task RefuseInNamespaceAsync(DockerApi api, CancellationToken cancellation)
    {
        if (await api.NamespaceAsync(cancellation) is { Length: > 0 } space)
            throw new CommandException(
                $"the built-in registry belongs to the whole cluster, not to namespace {space}. An admin starts it without "
                + "SKEP_NAMESPACE: skep image up");
    }

    /// <param name="system">The system image, if its distribution has begun already.</param>
    public async Task<StoreClient> UpAsync(StoreOptions options, CancellationToken cancellation, SystemImageDistribution? system = null)
    {
        await RefuseInNamespaceAsync(api, cancellation);
        var info = await api.InfoAsync(cancellation);
        if (info.Swarm.NodeID is not { Length: > 0 } manager)
            throw new CommandException("this manager has no engine, which the built-in registry needs. Use another manager");
        var present = await registry.ServiceAsync(cancellation);
        options = options with { IsEverywhere = options.IsEverywhere || present?.Spec.Mode.Global is not null };
        if (options.Image is null)
            system ??= await SystemImageDistribution.BeginAsync(api, log, cancellation);
        var image = options.Image ?? system!.Name;
        var key = await EnsureKeyAsync(cancellation);
        var spec = new StoreSpec(image, options);

        if (options.IsEverywhere)
        {
            await DrainedNodes.NeedAsync(api, Constraint.OnManager, "the built-in registry", log, cancellation);
            await (system?.CopyToHostsAsync(cancellation) ?? Task.CompletedTask);
        }
        // Only a registry that answers can take the new image before it is updated. Any other one is updated first.
        // Without the routing mesh, only the manager's own replica can answer.
        var isUsable = present is not null && !StoreSpec.IsPinned(present) && !StoreSpec.ChangesMode(present, spec.ToSpec());
        var working = isUsable && await registry.RunningAsync(cancellation, options.IsEverywhere ? manager : null) > 0 ? present : null;
        // The manager is the one node that is sure to have the image. The others pull it from there.
        var pin = working is not null || system is null || options.IsEverywhere ? null : manager;
        var holders = working is not null || present is null || options.IsEverywhere ? [] : StoreTasks.NodesToRecover(
            await api.Nodes.ListAsync(cancellation), await registry.TasksAsync(cancellation), pin);
        try
        {
            if (working is null)
            {
                await StartAsync(spec, present, pin, holders, key, cancellation);
                if (pin is not null && !await HasIpvsAsync(image, cancellation))
                {
                    log($"the kernel of {info.Name} has no IPVS, so there is no routing mesh. "
                        + "Skep runs the built-in registry on every node instead");
                    return await UpAsync(options with { IsEverywhere = true }, cancellation, system);
                }
            }
            else
            {
                if (StoreService.ImageOf(working) != image)
                    log($"updating the built-in registry to {image}");
                await _scale.PrepareUpdateAsync(working, cancellation);
            }

            if (system is not null)
            {
                using var store = await ConnectAsync(key, image, cancellation);
                await system.PushAsync(store, cancellation);
            }
            if (pin is not null && holders.Count > 0)
            {
                await DeployAsync(await OnNodesAsync(spec, [pin, .. holders], mayStartEmpty: false, cancellation), key, cancellation);
                using var store = await ConnectAsync(key, image, cancellation);
                await store.SynchronizeAsync(cancellation);
            }
            await DeployAsync(spec.ToSpec(await _scale.RunnableAsync(spec.ToSpec(), cancellation)), key, cancellation);
        }
        finally
        {
            await _scale.FitAsync(StoreSpec.ReplicasOf(present), CancellationToken.None);
        }
        await new StoreRelays(api, Details).UpAsync(image, key, cancellation);
        return await ConnectAsync(key, image, cancellation);
    }

    public async Task<DeployPlan> PlanAsync(string image, StoreOptions options, CancellationToken cancellation)
    {
        await RefuseInNamespaceAsync(api, cancellation);
        var present = await registry.ServiceAsync(cancellation);
        var spec = new StoreSpec(image, options with { IsEverywhere = options.IsEverywhere || present?.Spec.Mode.Global is not null });
        var replicas = await _scale.WantedAsync(spec.ToSpec(), StoreSpec.ReplicasOf(present), cancellation);
        return await StackOf(spec.ToSpec(replicas)).DeployAsync(credentials: null, isDryRun: true, cancellation);
    }

    /// <summary>Starts the first replicas of a registry that is new or down. Only these may be empty.</summary>
    /// <param name="pin">The only node that has the registry's image yet; null if all can get it.</param>
    /// <param name="holders">Other nodes that have a copy.</param>
    private async Task StartAsync(
        StoreSpec spec, Types.Service? present, string? pin, IReadOnlyList<string> holders, StoreKey key, CancellationToken cancellation)
    {
        if (pin is not null)
            await DrainedNodes.NeedAsync(api, NodeConstraint.Pin(pin), "the built-in registry", log, cancellation);
        var first = pin is not null ? spec.ToSpec(1, [NodeConstraint.Pin(pin)], mayStartEmpty: true)
            : holders.Count > 0 ? await OnNodesAsync(spec, holders, mayStartEmpty: true, cancellation)
            : spec.ToSpec(mayStartEmpty: true);
        log($"starting the built-in registry ({StoreService.FullName}){(first.Mode.Global is null ? "" : " on every node")}"
            + (showsPlans ? "" : ", which brings Skep's own image to the nodes"));
        // A task that waits for a copy would be kept, and go on waiting.
        if (present is not null && await registry.RunningAsync(cancellation) == 0)
            await _scale.SetAsync(present, 0, cancellation);
        await DeployAsync(first, key, cancellation);
    }

    /// <summary>One replica on each of these nodes. Constraints have no "or", so they exclude all others.</summary>
    private async Task<Types.ServiceSpec> OnNodesAsync(
        StoreSpec spec, IReadOnlyList<string> nodeIds, bool mayStartEmpty, CancellationToken cancellation)
    {
        var others = (await api.Nodes.ListAsync(cancellation)).Select(node => node.ID).Except(nodeIds);
        return spec.ToSpec((ulong)nodeIds.Count, [.. others.Select(NodeConstraint.Exclude)], mayStartEmpty);
    }

    private AddonStack StackOf(Types.ServiceSpec spec)
    {
        var stack = new AddonStack(api, StoreService.Stack, Details);
        stack.AddNetwork(new() { Name = StoreService.Stack });
        stack.AddService(StoreSpec.Name, spec);
        return stack;
    }

    /// <summary>Waits until all replicas run, so that whoever pushes finds them all. Some of them will do too.</summary>
    private async Task DeployAsync(Types.ServiceSpec spec, StoreKey key, CancellationToken cancellation)
    {
        try
        {
            // Nodes always get the same credentials: with others, the tasks that run would be replaced.
            await StackOf(spec)
                .DeployAsync(new(StoreService.Registry, StoreKey.User, key.ReadPassword), isDryRun: false, cancellation);
        }
        catch (DeployFailedException e)
        {
            var lacksImage = SystemImage.TagOf(spec.TaskTemplate.ContainerSpec!.Image) is not null
                && (await api.Tasks.ListAsync(cancellation, Filter.Stack(StoreService.Stack)))
                    .Any(TaskErrors.LacksImage);
            var message = lacksImage
                ? $"{e.Message}. If a node lacks the system image, add the node to cluster.yaml "
                    + "and run 'skep apply', or run: skep monitor image | ssh NODE docker load"
                : e.Message;
            if (!e.IsDeployed || await registry.RunningAsync(cancellation) == 0)
                throw new CommandException(message) { Details = e.Details };
            log($"warning: {message}");
        }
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
        for (var poller = new Poller(TimeProvider.System) { Interval = PollInterval }; ; await poller.NextAsync(cancellation))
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
                if (poller.Elapsed > PortTimeout)
                {
                    throw new CommandException($"port {StoreService.Port} of the manager's node does not reach the built-in registry. "
                        + $"If the kernel has no IPVS: skep image up --every-node. {e.Message}");
                }
            }
        }
    }

    /// <summary>The key is no part of the stack: services have its password, and it must outlive the registry.</summary>
    private async Task<StoreKey> EnsureKeyAsync(CancellationToken cancellation)
    {
        if (await registry.KeyAsync(cancellation) is { } present)
            return present;
        await api.Configs.CreateAsync(new Types.ConfigSpec { Name = StoreService.KeyName, Data = StoreKey.Make() }, cancellation);
        return (await registry.KeyAsync(cancellation))!;
    }
}
