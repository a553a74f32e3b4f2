using Skep.Docker;
using Skep.Routes;

namespace Skep.Compose;

/// <summary>What a cluster has, as far as it concerns one project.</summary>
public sealed record PresentProject
{
    /// <summary>All services with the project's label.</summary>
    public required IReadOnlyList<Docker.Types.Service> Services { get; init; }

    /// <summary>The names of all configs of the cluster.</summary>
    public required IReadOnlySet<string> Configs { get; init; }

    /// <summary>The names of all secrets of the cluster.</summary>
    public required IReadOnlySet<string> Secrets { get; init; }

    /// <summary>The names of all networks of the cluster, by their ids.</summary>
    public required IReadOnlyDictionary<string, string> Networks { get; init; }

    /// <summary>All services of the cluster with labels about routes.</summary>
    public IReadOnlyList<RoutedService> Routed { get; init; } = [];

    /// <summary>The services of the cluster that are not the project's.</summary>
    public IReadOnlyList<ServiceSpec> Others { get; init; } = [];

    /// <summary>Those that take tasks, the emptiest first.</summary>
    public required IReadOnlyList<NodeTraits> Nodes { get; init; }

    /// <summary>The managers that skep has drained, as long as no service needs them.</summary>
    public IReadOnlyList<NodeTraits> Spare { get; init; } = [];

    /// <summary>The ids of the nodes on which a service's tasks run, by the id of the service.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Places { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Configs and secrets that docker stack made, by the names that the project would give to the same content.</summary>
    public IReadOnlyDictionary<string, string> FormerFiles { get; init; } = new Dictionary<string, string>();
}
