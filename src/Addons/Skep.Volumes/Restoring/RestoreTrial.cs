using System.Text.Json;
using Skep.Docker.Grants;
using Skep.Docker.Json;
using Skep.Planning.Starting;
using Skep.Stacks.Records;
using Skep.Volumes.Helpers;
using Skep.Volumes.Moving;
using Skep.Volumes.Saving;

namespace Skep.Volumes.Restoring;

/// <summary>Starts services a second time, with restored data. They reach each other and nothing else: such a twin must not send mail, or join its original's replicas.</summary>
internal sealed class RestoreTrial(VolumeContext context, MovePlan plan)
{
    /// <summary>How the names of its services, volumes and network begin. Managers cannot remove volumes, so those stay, empty, for the next trial.</summary>
    public const string Prefix = $"{VolumeProgram.Stack}_{Name}";

    private const string Name = "trial";
    private const long Second = 1_000_000_000;

    public IReadOnlyList<TrialDependency> Dependencies { get; init; } = [];

    /// <summary>The volumes whose stand-ins have restored data. A twin gets an empty volume in the place of any other.</summary>
    public IReadOnlySet<(string Volume, string NodeId)> Restored { get; init; } =
        plan.Names.Select(volume => (volume, plan.To.ID)).ToHashSet();

    /// <summary>For the helper: the trial's volumes in the places of the real ones.</summary>
    public static IEnumerable<Types.Mount> MountsOf(MovePlan plan) => plan.Names.Select(volume =>
        new Types.Mount { Type = "volume", Source = StandIn(volume), Target = $"{VolumeProgram.Folder}/{volume}" });

    /// <exception cref="CommandException">A task fails, or does not get healthy.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        // All twins share one network, on which those of two projects could mistake each other.
        await using var leases = new Leases(context.Deploy, "skep volume verify");
        await leases.LockHelpersAsync(VolumeProgram.Stack, context.Timeout, cancellation);
        await using var renewal = leases.Renew(cancellation);
        await RunTwinsAsync(context.Api, renewal.Token);
    }

    private async Task RunTwinsAsync(DockerApi api, CancellationToken cancellation)
    {
        var (places, twins) = (new ServicePlaces(context), new List<(string Id, string Name)>());
        foreach (var left in (await VolumeProgram.Objects(api).ServicesAsync(cancellation))
            .Where(service => service.Spec.Name.StartsWith(Prefix, StringComparison.Ordinal)))
            await api.Services.EnsureDeletedAsync(left.ID, cancellation);
        var network = await VolumeProgram.Objects(api).NeedNetworkAsync(Name, new() { Internal = true }, cancellation);
        try
        {
            async Task<Types.Service> CreateAsync(Types.Service original, Types.ServiceSpec spec)
            {
                spec.TaskTemplate.ContainerSpec = StartPeriods.Resume(spec.TaskTemplate.ContainerSpec!, context.Timeout, hasNewData: true);
                twins.Add((await api.Services.CreateAsync(spec, cancellation), original.Spec.Name));
                return new() { ID = twins[^1].Id, Spec = spec };
            }
            var (needed, created) = (new List<Types.Service>(), new List<Types.Service>());
            foreach (var (service, node, _) in Dependencies)
                needed.Add(await CreateAsync(service, TwinOf(service, network, dependencyNode: node)));
            foreach (var (twin, dependency) in needed.Zip(Dependencies))
                await UntilReadyAsync(twin, dependency.Service.Spec.Name, cancellation);

            foreach (var service in plan.Services)
                created.Add(await CreateAsync(service.Service, TwinOf(service.Service, network)));
            var start = await DataStart.OfTwinsAsync(context, [.. plan.Services.Select(one => one.Service)], created, cancellation);
            var awaited = twins[needed.Count..].ConvertAll(twin => new StartedService(twin.Id, $"with the restored data, {twin.Name}", 1));
            await start.WaitAsync(awaited, VolumeRestore.Monitor, cancellation);
        }
        finally
        {
            foreach (var (id, name) in twins)
            {
                // The volumes are emptied next, and must stay so.
                await api.Services.UpdateAsync(
                    id, spec => spec.Mode.Replicated = new() { Replicas = 0 }, CancellationToken.None);
                await places.WaitUntilStoppedAsync(id, name, CancellationToken.None);
                await api.Services.DeleteAsync(id, CancellationToken.None);
            }
        }
    }

    /// <summary>A dependency that fails says nothing against the tested backup, whose services may not need it.</summary>
    private async Task UntilReadyAsync(Types.Service twin, string name, CancellationToken cancellation)
    {
        try
        {
            context.Show($"starting a test copy of {name}");
            await new DataStart(context, [twin], untried: [], new(context.Deploy, [], new HashSet<string>()))
                .WaitAsync([new(twin.ID, $"the test copy of {name}", Replicas: 1)], monitor: null, cancellation);
        }
        catch (CommandException e) when (!cancellation.IsCancellationRequested)
        {
            context.Report($"note: {e.Message}");
        }
    }

    /// <param name="dependencyNode">Null for a service that is tested.</param>
    internal Types.ServiceSpec TwinOf(Types.Service service, string network, string? dependencyNode = null)
    {
        var node = dependencyNode ?? plan.To.ID;
        var task = JsonSerializer.Deserialize(JsonSerializer.Serialize(service.Spec.TaskTemplate, GoJson.TypeOf<Types.TaskSpec>()), GoJson.TypeOf<Types.TaskSpec>())!;
        var container = task.ContainerSpec!;
        // The service itself is using the devices.
        HostGrant.RemoveFrom(container);
        // Proxies find containers by their labels.
        (container.Labels, container.StopGracePeriod) = (null, Second);
        container.Mounts =
            [.. container.Mounts?.Where(mount => mount.Type != "bind" || !mount.Source.EndsWith(".sock", StringComparison.Ordinal)) ?? []];
        foreach (var mount in container.Mounts)
        {
            if (SavedFolder.Of(service.Spec, mount) is { } folder)
                (mount.Type, mount.Source, mount.BindOptions) = ("volume", folder.Volume, null);
            var isNamed = VolumeLabels.IsNamed(mount);
            if (isNamed && Restored.Contains((mount.Source, node)))
            {
                (mount.Source, mount.VolumeOptions) =
                    (StandIn(mount.Source), new() { NoCopy = true, Subpath = mount.VolumeOptions?.Subpath ?? "" });
            }
            else if (isNamed || VolumeLabels.IsUnprotected(mount)
                || (dependencyNode is not null && mount is { Type: "bind" or "cluster", ReadOnly: false }))
            {
                (mount.Type, mount.Source, mount.VolumeOptions, mount.BindOptions) = ("volume", "", null, null);
                // Engines refuse an anonymous volume that is read-only.
                mount.ReadOnly = false;
            }
            else if (mount.Type is "bind" or "cluster")
            {
                mount.ReadOnly = true;
            }
        }
        if (BackupPolicy.Of(service.Spec.Name, service.Spec.Labels)?.Check is { } check)
            (container.Healthcheck ??= new() { Interval = 2 * Second }).Test = ["CMD", .. check];
        task.Networks = [new() { Target = network, Aliases = [.. (task.Networks ?? []).SelectMany(attachment => attachment.Aliases ?? []).Append(service.Spec.Name.Split('@')[0]).Distinct()] }];
        task.Placement = new() { Constraints = [NodeConstraint.Pin(node)] };
        task.Resources = new() { Limits = task.Resources?.Limits };
        task.RestartPolicy = new() { Condition = "any", Delay = 2 * Second };
        task.LogDriver = new() { Name = "json-file" };
        return new()
        {
            Name = $"{Prefix}-{service.ID}",
            Labels = new()
            {
                [DockerLabels.Stack] = VolumeProgram.Stack,
                [DockerLabels.Everywhere] = "true",
                [HelperLeftovers.Label] = string.Join(' ', Restored.Select(restored => restored.Volume).Order(StringComparer.Ordinal)),
            },
            TaskTemplate = task,
            Mode = new() { Replicated = new() { Replicas = 1 } },
            EndpointSpec = new() { Mode = "dnsrr" },
        };
    }

    private static string StandIn(string volume) => $"{Prefix}-{volume}";
}
