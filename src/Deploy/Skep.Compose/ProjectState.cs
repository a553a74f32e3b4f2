using Skep.Planning.Nodes;
using Skep.Planning.Specs;
using Skep.Planning.Takeover;

namespace Skep.Compose;

/// <summary>What a translation must know of the cluster. A mount that holds data there stays that data.</summary>
public sealed record ProjectState
{
    /// <summary>The project's services, by name.</summary>
    public IReadOnlyDictionary<string, ServiceSpec> Running { get; init; } = new Dictionary<string, ServiceSpec>();

    /// <summary>Those of its last successful release, by name.</summary>
    public IReadOnlyDictionary<string, ServiceSpec> Released { get; init; } = new Dictionary<string, ServiceSpec>();

    /// <summary>The names of all volumes that have a record.</summary>
    public IReadOnlySet<string> Volumes { get; init; } = new HashSet<string>();

    /// <summary>By the image's name in the project; null for one that cannot be read. Unchanged services need none.</summary>
    public IReadOnlyDictionary<string, ImageSettings?> Images { get; init; } = new Dictionary<string, ImageSettings?>();

    /// <summary>What docker compose keeps on a node, from which the project is being taken over.</summary>
    public IReadOnlyList<ComposeData> FromCompose { get; init; } = [];

    /// <summary>The name of the system image; null if this user cannot bring it to the nodes.</summary>
    public string? SystemImage { get; init; }

    /// <summary>How the project's own services mount a volume. An interrupted deployment may also have left a job that fills it.</summary>
    internal static IEnumerable<Mount> MountsOf(string volume, IReadOnlyDictionary<string, ServiceSpec> services) =>
        services.Values.Where(spec => !spec.IsFileService()).SelectMany(spec => spec.Mounts()).Where(mount => mount.Source == volume);

    internal ComposeData? FindFromCompose(string key, string target, DataKind kind) =>
        FromCompose.FirstOrDefault(data => data.Service == key && data.Target.TrimEnd('/') == target.TrimEnd('/') && data.Kind == kind);

    /// <inheritdoc cref="WantedService.ImageCheck"/>
    internal HealthConfig? CheckOf(string image) =>
        Images.TryGetValue(image, out var settings) ? settings?.HealthCheck ?? new() : null;

    /// <summary>The service as it runs, or as it ran before docker stack rm.</summary>
    internal ServiceSpec? Last(string name) => Running.GetValueOrDefault(name) ?? Released.GetValueOrDefault(name);
}

/// <summary>What an image declares.</summary>
/// <param name="Volumes">The paths of its VOLUME instructions.</param>
/// <param name="Command">Its CMD.</param>
public sealed record ImageSettings(
    IReadOnlyList<string> Volumes, IReadOnlyList<string> Command, bool HasHealthCheck, bool RunsAsRoot)
{
    public IReadOnlyList<string> Entrypoint { get; init; } = [];

    /// <summary>Its HEALTHCHECK.</summary>
    public HealthConfig HealthCheck { get; init; } = new() { Test = ["NONE"] };

    /// <summary>Such as 80/tcp.</summary>
    public IReadOnlyList<string> ExposedPorts { get; init; } = [];

    /// <summary>Whether it has its own value for the variable HOSTNAME, which engines set otherwise.</summary>
    public bool SetsHostname { get; init; }

    /// <summary>Whether it has the user nextjs or a variable NEXT_…, as the images from Next.js' Dockerfile do.</summary>
    public bool IsNextJs { get; init; }
}
