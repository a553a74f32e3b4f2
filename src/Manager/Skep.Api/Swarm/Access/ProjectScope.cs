using Skep.Leader.Allocation;
using Skep.Leader.Permissions;
using Skep.Routes;
using Skep.State.Namespaces;
using Skep.Wire;

namespace Skep.Api.Swarm.Access;

/// <summary>What belongs to the one project of a deployer, and what it sees of the rest.</summary>
/// <param name="space">The namespace that names have in the state at hand; empty in a namespace's own part of it.</param>
internal sealed class ProjectScope(string project, string space)
{
    public string Project => project;

    public bool Owns(Annotations? annotations) =>
        annotations is not null && annotations.Namespace == space && (ProjectOf(annotations) == project || IsOwnLease(FullName.Short(annotations.Name)));

    public static string? ProjectOf(Annotations annotations) => ProjectLabel.Of(annotations);

    public ClusterState Narrow(ClusterState state) =>
        ProjectStates.Of(state, Owns, config => Listed(state, config), spec => Outline(state, spec));

    /// <summary>Leases have no project label.</summary>
    private bool IsOwnLease(string name) => name == RecordLabels.NameOf(project, $"project.{RecordLabels.Lease}");

    /// <summary>A deployment reads where volumes are, and what the proxy says of routes and certificates.</summary>
    private static bool IsListed(Annotations config) => config.Namespace.Length == 0
        && (config.Label(RecordLabels.Kind) is RecordLabels.Volume or RecordLabels.Lease || config.Name.StartsWith($"{EdgeNames.Stack}_", StringComparison.Ordinal));

    /// <summary>What is shown of another config. The request counts of other projects' services are left out.</summary>
    private Annotations? Listed(ClusterState state, Annotations config)
    {
        if (config.Name is not (EdgeNames.Traffic or EdgeNames.Probes))
            return IsListed(config) ? config : null;
        var shown = config.Labels.Where(label =>
            RouteTraffic.ServiceOf(label.Key) is not { } service || Owns(state.ServiceByName(service)?.Spec.Annotations));
        return new() { Name = config.Name, Labels = { shown.ToDictionary() } };
    }

    /// <summary>The names, routes, ports, networks and volumes that a plan must not clash with.</summary>
    private ServiceSpec Outline(ClusterState state, ServiceSpec spec)
    {
        var container = spec.Task?.Container ?? new();
        var labels = spec.Annotations.Labels.Where(label => RouteLabels.Matter(label.Key))
            .ToDictionary(label => label.Key, label => RouteSecrets.Mask(label.Key, label.Value));
        if (spec.Annotations.Labels.TryGetValue(DockerLabels.Stack, out var stack))
            labels[DockerLabels.Stack] = stack;
        // The registry's cleanup must know who else uses the project's images.
        var isOwnImage = container.Image.StartsWith($"{BuiltInRegistry.Address}/", StringComparison.Ordinal) && container.Image.Contains($"/{project}/", StringComparison.Ordinal);
        // Engines publish a hostname in DNS.
        var sharesNetwork = NetworkKinds.Of(spec).Any(use =>
            (state.Networks.GetValueOrDefault(use.Target)?.Spec.Annotations).Label(DockerLabels.Stack) is not { } owner
                || owner != stack);
        return new()
        {
            Annotations = new() { Name = spec.Annotations.Name, Labels = { labels } },
            Task = new()
            {
                Container = new()
                {
                    Image = isOwnImage ? container.Image : "",
                    Hostname = sharesNetwork ? container.Hostname : "",
                    Mounts = { container.Mounts.Where(mount => mount.Type == Mount.Types.Type.Volume).Select(mount => new Mount { Type = mount.Type, Source = mount.Source, Target = mount.Target }) },
                },
                Networks = { NetworkKinds.Of(spec).Select(use => new NetworkAttachmentConfig { Target = use.Target, Aliases = { use.Aliases } }) },
                Placement = spec.Task?.Placement,
            },
            Endpoint = spec.Endpoint,
            Replicated = new(),
        };
    }
}
