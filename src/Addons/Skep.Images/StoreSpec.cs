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

    public static Dictionary<string, string> Labels => new() { [DockerLabels.Stack] = StoreService.Stack };

    /// <summary>Whether the registry is still bound to the node that started it.</summary>
    public static bool IsPinned(Types.Service service) => service.Spec.TaskTemplate.Placement?.Constraints is { Count: > 0 };

    public static bool ChangesMode(Types.Service service, Types.ServiceSpec spec) =>
        (service.Spec.Mode.Global is null) != (spec.Mode.Global is null);

    /// <param name="node">The only node that has the program yet; null if all can get it.</param>
    public Types.ServiceSpec ToSpec(string? node = null) => new()
    {
        Name = StoreService.FullName,
        Labels = options.IsEverywhere ? new(Labels) { [DockerLabels.OnManagers] = "true" } : Labels,
        TaskTemplate = new()
        {
            ContainerSpec = new()
            {
                Image = program,
                Args = ["image", "serve", "--key", KeyPath, "--folder", DataPath],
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
                Constraints = node is null ? null : [$"node.id=={node}"],
                Platforms = new ServiceImage(program).Platforms,
            },
        },
        Mode = options.IsEverywhere ? new() { Global = new() } : new() { Replicated = new() { Replicas = 1 } },
        UpdateConfig = new() { Parallelism = 1 },
        EndpointSpec = new()
        {
            Mode = options.IsEverywhere ? "dnsrr" : "vip",
            Ports = [new() { TargetPort = StoreService.Port, PublishedPort = StoreService.Port, PublishMode = options.IsEverywhere ? "host" : "ingress" }],
        },
    };
}
