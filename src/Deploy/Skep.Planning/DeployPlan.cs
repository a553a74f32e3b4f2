using Skep.Planning.Releases;
using Skep.Planning.Specs;
using Skep.Planning.Volumes;

namespace Skep.Planning;

/// <summary>What a deployment changes. <see cref="Planner"/> makes it before anything is changed.</summary>
public sealed record DeployPlan
{
    /// <summary>What the release records: the project, with image digests and without volume pins.</summary>
    public required Deployment Release { get; init; }

    /// <summary>The same, and after a deployment of some services, with the others too.</summary>
    public Deployment Record
    {
        get => field ?? Release;
        init;
    }

    /// <summary>The release that a rollback restores; null for a deployment.</summary>
    public Release? Restores { get; init; }

    public IReadOnlyList<NetworkCreateRequest> Networks { get; init; } = [];

    public IReadOnlyList<WantedFile> Configs { get; init; } = [];

    public IReadOnlyList<WantedFile> Secrets { get; init; } = [];

    /// <summary>In the order in which they start, with those that stay as they are.</summary>
    public IReadOnlyList<ServiceStep> Services { get; init; } = [];

    /// <summary>Services that the project no longer has.</summary>
    public IReadOnlyList<Service> Removed { get; init; } = [];

    /// <summary>Running migrations that it replaces or removes. It waits for their end before it changes anything.</summary>
    public IReadOnlyList<Service> RunningMigrations { get; init; } = [];

    public IReadOnlyList<VolumeStep> Volumes { get; init; } = [];

    public IReadOnlyList<ReplicaStep> Replicas { get; init; } = [];

    public IReadOnlyList<StorageChange> StorageChanges { get; init; } = [];

    /// <summary>What is recorded of them, once the deployment has succeeded.</summary>
    public IReadOnlyList<DepartureStep> Departures { get; init; } = [];

    /// <summary>The data files that it takes into folders.</summary>
    public IReadOnlyList<Databases.FileMove> FileMoves { get; init; } = [];

    /// <summary>Volumes whose place the plan has guessed. Ask the nodes for them, and plan again.</summary>
    public IReadOnlyList<string> VolumesToSearch { get; init; } = [];

    /// <summary>Notes and refusals, with those of the translation.</summary>
    public IReadOnlyList<Finding> Findings { get; init; } = [];

    /// <inheritdoc cref="Releases.Release.Notes"/>
    public IReadOnlyList<string> KnownNotes { get; init; } = [];

    /// <summary>The project has the cluster's first route.</summary>
    public bool StartsEdges { get; init; }

    /// <summary>The project's own network to the reverse proxy, if the edges must restart to join it.</summary>
    public string? IsolatedNetwork { get; init; }

    /// <summary>Whether the project has its own network to the reverse proxy, joined or not.</summary>
    public bool IsIsolated { get; init; }

    /// <summary>Whether the reverse proxy runs already.</summary>
    public bool HasEdges { get; init; }

    /// <summary>Managers that skep had drained, and that take tasks again.</summary>
    public IReadOnlyList<NodeTraits> Managers { get; init; } = [];

    /// <summary>Releases for what runs already, which are recorded first.</summary>
    public IReadOnlyList<Release> Adopted { get; init; } = [];

    /// <inheritdoc cref="PartialRelease.LeftUnfinished"/>
    public IReadOnlyList<string> LeftUnfinished { get; init; } = [];

    /// <summary>Whether the last successful release differs, though the services may not.</summary>
    public bool IsNewRelease { get; init; }

    /// <summary>The number of the release that runs once the plan has been carried out; 0 until then.</summary>
    public int Number { get; init; }

    /// <summary>How long the deployment has waited for the reverse proxy, once it has been carried out.</summary>
    public TimeSpan RouteWait { get; init; }

    public string Project => Release.Name;

    public IEnumerable<Finding> Refusals => Findings.Where(finding => finding.IsRefusal);

    /// <summary>The specs that the project's services have afterwards. A job that is not run again may have none.</summary>
    public IEnumerable<ServiceSpec> FinalSpecs =>
        Services.Where(step => !step.IsSkipped || step.Present?.Spec.IsJob() == true).Select(step => step.Spec);

    /// <inheritdoc cref="Releases.Release.Containers"/>
    public string Containers => string.Join(' ',
        from step in Services
        let spec = step.Action is ServiceAction.None or ServiceAction.Retry ? step.Present?.Spec : step.Spec
        where !step.Wanted.IsJob && !step.Spec.IsFileService()
        let container = spec?.TaskTemplate.ContainerSpec
        where container is not null
        select $"{step.Name}:{ContainerHash.Of(container.Image, container.Command, container.Args, container.Env)}");

    /// <summary>Whether it changes services, networks or replication.</summary>
    public bool HasChanges => StartsEdges || IsolatedNetwork is not null || Networks.Count + Removed.Count + Replicas.Count > 0
        || Services.Any(step => step.IsChange);

    /// <summary>Whether there is nothing to change and nothing to wait for.</summary>
    public bool IsEmpty => !HasChanges && !Services.Any(step => step.IsUnfinished);

    /// <summary>Whether releases or volume records are to be written.</summary>
    public bool HasRecords => IsNewRelease || Adopted.Count + Departures.Count > 0 || Volumes.Any(volume => volume.ChangesRecord);

    /// <summary>Whether whoever approved the other plan has approved this one.</summary>
    public bool IsSameAs(DeployPlan other) => other is not null && Summary().SequenceEqual(other.Summary());

    /// <summary>The removed services that a new one may be under another name: those with its image's repository.</summary>
    internal IEnumerable<ServiceSpec> RenamedFrom(ServiceStep step) =>
        Removed.Select(service => service.Spec).Where(spec => spec.Repository() == step.Spec.Repository());

    private IEnumerable<string> Summary() =>
    [
        .. Services.Where(step => step.IsChange).Select(step => $"{step.Action} {step.Name} {string.Join(' ', step.Changes)}"),
        .. Replicas.Select(step => $"{step.Volume} {step}"),
        .. FileMoves.Select(move => $"copy {move}"),
        .. Removed.Select(service => $"remove {service.Spec.Name}"),
        .. Volumes.Select(volume => $"{volume.State} {volume.Name} {volume.Hostname}"),
    ];
}

public enum ServiceAction
{
    None,
    Create,
    Update,

    /// <summary>Remove it, and create it again.</summary>
    Replace,

    /// <summary>Its spec is right, but it needs new tasks, as when a job has failed or an update is paused.</summary>
    Retry,
}

/// <summary>One service, as it is to become.</summary>
/// <param name="Wanted">As the release records it.</param>
/// <param name="Spec">What is written: with the volume pin, and with what is kept of the present service.</param>
/// <param name="Present">What runs now; null if there is none.</param>
public sealed record ServiceStep(WantedService Wanted, ServiceSpec Spec, Service? Present, ServiceAction Action)
{
    public IReadOnlyList<FieldChange> Changes { get; init; } = [];

    /// <summary>What differs from the file and stays, such as a label that skep service autoscale has set.</summary>
    public IReadOnlyList<string> Kept { get; init; } = [];

    /// <summary>The node that has its data; null if it has none, or a copy on each node.</summary>
    public NodeTraits? Node { get; init; }

    /// <summary>The ID of the node that its new task must go to. See <see cref="UnprotectedHome"/>.</summary>
    public string? StaysOn { get; init; }

    /// <summary>Whether new tasks take the place of the present ones.</summary>
    public bool RestartsTasks { get; init; }

    /// <summary>The name of the dependency whose new tasks are the only reason for its own. See <see cref="DependentRestarts"/>.</summary>
    public string? RestartedBy { get; init; }

    /// <summary>It has its spec but not all its tasks, so the deployment waits for it.</summary>
    public bool IsUnfinished { get; init; }

    /// <summary>How many of its tasks had no room before the deployment. As many may still wait for room afterwards.</summary>
    public int Shortfall { get; init; }

    /// <summary>It is a job that has completed, and runs again because the plan gives the project other data.</summary>
    public bool IsDue { get; init; }

    /// <summary>Its node takes no tasks, so nothing waits for it.</summary>
    public bool IsStranded { get; init; }

    /// <summary>Its node is down or removed, and it wants tasks.</summary>
    public bool WaitsForLostNode { get; init; }

    /// <summary>It is a job that is left as it is, whatever the release says, and nothing waits for it.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>
    /// Whether the last successful release has it as it is wanted now. If it fails, this release is not to blame.
    /// </summary>
    public bool IsReleased { get; init; }

    /// <summary>Whether it is a job that does not end, such as a server with restart: "no".</summary>
    public bool IsServer { get; init; }

    /// <summary>Services that are removed before it starts, because they hold its volume, port or quota.</summary>
    public IReadOnlyList<Service> RemovesFirst { get; init; } = [];

    /// <summary>Whether it gets its route labels only when it is ready, because a removed service has the routes.</summary>
    public bool TakesOverRoutes { get; init; }

    public string Name => Spec.Name;

    public bool IsChange => Action != ServiceAction.None;

    /// <summary>
    /// Whether the update must be forced. Managers overlook new ports on a task whose placement has changed too.
    /// </summary>
    public bool ForcesRestart => Action == ServiceAction.Retry || RestartedBy is not null || Changes.Any(change => change.IsEndpoint);

    /// <summary>Whether the old task ends before the new one starts.</summary>
    public bool HasDowntime => Action == ServiceAction.Replace
        || (Action == ServiceAction.Update && RestartsTasks && Spec.UpdateConfig?.Order == "stop-first");
}
