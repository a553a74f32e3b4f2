using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>A project as a cluster runs it.</summary>
public sealed record Deployment
{
    /// <summary>The name of the stack.</summary>
    public required string Name { get; init; }

    public required IReadOnlyList<NetworkCreateRequest> Networks { get; init; }

    public required IReadOnlyList<WantedFile> Configs { get; init; }

    public required IReadOnlyList<WantedFile> Secrets { get; init; }

    /// <summary>What must be there already.</summary>
    public IReadOnlyList<ExternalThing> External { get; init; } = [];

    /// <summary>Whether services are to be reached by their names, for which they need the edges.</summary>
    public bool HasAddresses { get; init; }

    /// <summary>In the order in which they start.</summary>
    public required IReadOnlyList<WantedService> Services { get; init; }

    public required IReadOnlyList<Finding> Findings { get; init; }

    /// <summary>The sizes of the volumes with x-replicated; null for a release, which does not record them.</summary>
    public IReadOnlyDictionary<string, long>? Replicated { get; init; }

    /// <summary>The names of services in inactive profiles. They are neither updated nor removed.</summary>
    public IReadOnlyList<string> Inactive { get; init; } = [];

    /// <summary>Whether it has only some of the project's services. See <see cref="Releases.PartialRelease"/>.</summary>
    public bool IsPartial { get; init; }

    /// <summary>Whether it is one of Skep's own stacks. Their other services, such as volume helpers, are left alone.</summary>
    public bool IsAddon { get; init; }

    /// <summary>The names of the services that an add-on no longer has.</summary>
    public IReadOnlyList<string> Retired { get; init; } = [];

    /// <summary>Whether its folders would be shipped better if the translation were told the system image.</summary>
    public bool WantsSystemImage { get; init; }

    /// <summary>Whether another service waits for this one to complete.</summary>
    public bool Awaits(string name) => Services.FirstOrDefault(service => service.Name == name) is { } job
        && Services.Any(other => other.After.GetValueOrDefault(job.Key) == Readiness.Completed);

    /// <summary>Whether a running service is the deployment's to update or remove.</summary>
    public bool Owns(ServiceSpec service) =>
        service.Stack() == Name
            && (!IsAddon || Retired.Contains(service.Name) || Services.Any(wanted => wanted.Name == service.Name));
}

/// <summary>Something that a project uses and does not make.</summary>
/// <param name="Kind">network, config or secret.</param>
/// <param name="Command">What makes one.</param>
public sealed record ExternalThing(string Kind, string Name, string Command);

/// <summary>A config or a secret. Its name changes with its content.</summary>
/// <param name="FormerName">As docker stack names it, whatever is in it.</param>
public sealed record WantedFile(string Name, byte[] Content, IReadOnlyDictionary<string, string> Labels, string? FormerName = null)
{
    /// <summary>Whether one of this name may exist, whose content is not proven.</summary>
    public bool Replaces { get; init; }
}

/// <summary>A service.</summary>
/// <param name="Key">Its name in the Compose file.</param>
/// <param name="Spec">Configs, secrets and networks stand in it by name.</param>
/// <param name="After">What must be so before it starts, by the key of another service.</param>
/// <param name="Data">The volumes that live on one node. Services with a volume in common belong on the same one.</param>
public sealed record WantedService(string Key, ServiceSpec Spec, IReadOnlyDictionary<string, Readiness> After, IReadOnlyList<string> Data)
{
    /// <summary><see cref="Data"/>, and the volume names of its saved host folders. Releases store only the paths.</summary>
    public IEnumerable<string> DataNames => Data.Concat(SavedFolder.AllOf(Spec).Select(folder => folder.Volume));

    /// <summary>Whether GitOps resolves its image tag at every commit (pull_policy: always).</summary>
    public bool AlwaysPulls { get; init; }

    /// <summary>The keys of its dependencies with restart: true.</summary>
    public IReadOnlyList<string> RestartsWith { get; init; } = [];

    /// <summary>Whether it is known to be no one-shot service. See <see cref="OneShots"/>.</summary>
    public bool RestartsAlways { get; init; }

    /// <summary>The ID of the node on which docker compose has left data of it that no record can name.</summary>
    public string? Home { get; init; }

    /// <summary>In a release: the ID of the node with its bind mounts, which have no record of their own.</summary>
    public string? BindNode { get; init; }

    /// <summary>Its image's health check: NONE if it has none, empty if it cannot be read, and null if nobody has tried.</summary>
    public HealthConfig? ImageCheck { get; init; }

    public IReadOnlyList<VolumeSeed> Seeds { get; init; } = [];

    /// <summary>Its image, if that is yet to be pushed.</summary>
    public FileLayer? Layer { get; init; }

    public string Name => Spec.Name;

    /// <summary>It ends by itself.</summary>
    public bool IsJob => Spec.IsJob();

    /// <summary>A job that a deployment starts, such as a migration.</summary>
    public bool RunsOnce => IsJob && !IsScheduled;

    /// <summary>It runs when its time comes, so no deployment waits for it.</summary>
    public bool IsScheduled =>
        (IsJob && Labels.IsScheduled(Spec.Labels)) || Spec.Labels?.GetValueOrDefault("swarm.cronjob.enable") == "true";
}

/// <summary>When others may start that depend on a service.</summary>
public enum Readiness
{
    Started,
    Healthy,
    Completed,
}
