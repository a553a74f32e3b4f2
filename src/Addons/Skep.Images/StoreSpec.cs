using Skep.Docker;
using Skep.Stacks;

namespace Skep.Images;

/// <summary>How a cluster keeps its images.</summary>
/// <param name="IsEverywhere">Whether each node has a store of its own, which needs no routing mesh.</param>
/// <param name="Image">The store's program, from a registry that all nodes reach; null for the system image.</param>
public sealed record StoreOptions(bool IsEverywhere = false, string? Image = null);

/// <summary>The settings of the store's service.</summary>
/// <param name="program">Its image.</param>
internal sealed class StoreSpec(string program, StoreOptions options)
{
    /// <summary>The end of <see cref="StoreService.FullName"/>.</summary>
    public const string Name = "store";

    private const string KeyPath = "/run/key";
    private const string DataPath = "/data";
    private const long Memory = 256 << 20;
    private const long Second = 1_000_000_000;

    /// <summary>
    /// Whether a replica may start without images. New tasks read it by a template, so it changes without restarting the
    /// replica that has the only copy.
    /// </summary>
    private const string StartLabel = "skep.registry.start";

    private const string StartSetting = $$$"""{{{StoreServer.StartVariable}}}={{index .Service.Labels "{{{StartLabel}}}"}}""";

    public static Dictionary<string, string> Labels => new() { [DockerLabels.Stack] = StoreService.Stack };

    /// <summary>Whether the registry is still bound to the node that started it.</summary>
    public static bool IsPinned(Types.Service service) => service.Spec.TaskTemplate.Placement?.Constraints is { Count: > 0 };

    public static ulong ReplicasOf(Types.Service? service) => service?.Spec.Mode.Replicated?.Replicas ?? 0;

    public static bool ChangesMode(Types.Service service, Types.ServiceSpec spec) =>
        (service.Spec.Mode.Global is null) != (spec.Mode.Global is null);

    /// <param name="replicas">Ignored for a registry on every node.</param>
    /// <param name="constraints">Limit it to certain nodes while it is set up.</param>
    /// <param name="mayStartEmpty">Whether a replica serves although it has no copy, and finds no replica with one.</param>
    public Types.ServiceSpec ToSpec(ulong replicas = 1, List<string>? constraints = null, bool mayStartEmpty = false) => new()
    {
        Name = StoreService.FullName,
        Labels = options.IsEverywhere
            ? new(Labels) { [DockerLabels.OnManagers] = "true" }
            : new(Labels) { [StartLabel] = mayStartEmpty ? "empty" : StoreServer.FromCopy },
        TaskTemplate = new()
        {
            ContainerSpec = new()
            {
                Image = program,
                Args = ["image", "serve", "--key", KeyPath, "--folder", DataPath],
                // A replica on every node never takes the place of another one.
                Env = options.IsEverywhere ? null : [StartSetting],
                Healthcheck = options.IsEverywhere ? null : ListeningCheck(),
                ReadOnly = true,
                CapabilityDrop = ["ALL"],
                Mounts = [new() { Type = "volume", Source = StoreService.Stack, Target = DataPath }],
                Configs = [new() { ConfigName = StoreService.KeyName, File = new() { Name = KeyPath, UID = "0", GID = "0", Mode = 0b100_000_000 } }],
            },
            Resources = new() { Limits = new() { MemoryBytes = Memory } },
            Networks = [new() { Target = StoreService.Stack }],
            Placement = new()
            {
                MaxReplicas = options.IsEverywhere ? 0u : 1,
                Constraints = constraints,
                Platforms = new ServiceImage(program).Platforms,
            },
        },
        Mode = options.IsEverywhere ? new() { Global = new() } : new() { Replicated = new() { Replicas = replicas } },
        UpdateConfig = new() { Parallelism = 1 },
        EndpointSpec = new()
        {
            Mode = options.IsEverywhere ? "dnsrr" : "vip",
            Ports = [new() { TargetPort = StoreService.Port, PublishedPort = StoreService.Port, PublishMode = options.IsEverywhere ? "host" : "ingress" }],
        },
    };

    /// <summary>Keeps a replica out of the routing mesh, and holds up a rolling update, until the replica has its copy.</summary>
    private static Types.HealthConfig ListeningCheck() => new()
    {
        Test = ["CMD", "/usr/bin/skep", "image", "connect"],
        Interval = 5 * Second,
        StartPeriod = 24 * 3600 * Second,
        Retries = 12,
    };
}
