using Skep.Planning.Releases;
using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>What was observed of a cluster, as far as it concerns one project.</summary>
public sealed record ClusterFacts
{
    /// <summary>The services with the project's label.</summary>
    public IReadOnlyList<Service> Services { get; init; } = [];

    /// <summary>All other services.</summary>
    public IReadOnlyList<Service> Others { get; init; } = [];

    /// <summary>The tasks of the project, and of other services that mount its volumes, by service ID.</summary>
    public ILookup<string, SwarmTask> Tasks { get; init; } = Array.Empty<SwarmTask>().ToLookup(task => task.ServiceID);

    /// <summary>All trusted nodes; while nothing needs to change, only those with the project's data.</summary>
    public IReadOnlyList<Node> Nodes
    {
        get;
        init => (field, NodesById) = (value, value.ToDictionary(node => node.ID));
    } = [];

    /// <summary>Only services that opt in run there, and no data.</summary>
    public IReadOnlyList<Node> UntrustedNodes { get; init; } = [];

    /// <summary>The names of the configs that the project has or names.</summary>
    public IReadOnlySet<string> Configs { get; init; } = new HashSet<string>();

    /// <summary>The same for secrets.</summary>
    public IReadOnlySet<string> Secrets { get; init; } = new HashSet<string>();

    public IReadOnlyList<NetworkResource> Networks
    {
        get;
        init => (field, NetworkNames) = (value, value.DistinctBy(one => one.Id).ToDictionary(one => one.Id, one => one.Name));
    } = [];

    /// <summary>By network ID.</summary>
    public IReadOnlyDictionary<string, string> NetworkNames { get; private init; } = new Dictionary<string, string>();

    /// <summary>Configs and secrets that docker stack made, by the names that the project gives to the same content.</summary>
    public IReadOnlyDictionary<string, string> FormerFiles { get; init; } = new Dictionary<string, string>();

    /// <summary>The configs and secrets whose content a user with fewer permissions has written. Their names prove nothing.</summary>
    public IReadOnlySet<string> UnprovenFiles { get; init; } = new HashSet<string>();

    public ReleaseHistory Releases { get; init; } = new([]);

    /// <summary>All volume records, by volume.</summary>
    public IReadOnlyDictionary<string, VolumeRecord> VolumeRecords { get; init; } = new Dictionary<string, VolumeRecord>();

    /// <summary>All records with a <see cref="VolumeRecord.Source"/>, by their names.</summary>
    public IReadOnlyDictionary<string, VolumeRecord> StorageRecords { get; init; } = new Dictionary<string, VolumeRecord>();

    /// <summary>Those of the project's replicated volumes, by volume.</summary>
    public IReadOnlyDictionary<string, ReplicationStatus> Replications { get; init; } = new Dictionary<string, ReplicationStatus>();

    /// <summary>Those between the hosts of new replicated volumes, by their node IDs. Null if the measurement has failed.</summary>
    public IReadOnlyDictionary<(string Owner, string Standby), TimeSpan?> RoundTrips { get; init; } =
        new Dictionary<(string, string), TimeSpan?>();

    /// <summary>What the nodes answered, by volume. See <see cref="DeployPlan.VolumesToSearch"/>.</summary>
    public IReadOnlyDictionary<string, VolumeSearch> VolumeSearches { get; init; } = new Dictionary<string, VolumeSearch>();

    /// <summary>What the registries answered, by the image's name in the project.</summary>
    public IReadOnlyDictionary<string, ResolvedImage> Images { get; init; } = new Dictionary<string, ResolvedImage>();

    /// <summary>When this was observed, by the client's clock.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>False for stock managers.</summary>
    public bool HasSkepManagers { get; init; } = true;

    public ApiVersion ApiVersion { get; init; } = ApiVersionRange.OfSwarm.Max;

    /// <summary>The namespace that the project is in; empty for the whole cluster.</summary>
    public string Namespace { get; init; } = "";

    /// <summary>The role of the user who plans.</summary>
    public Docker.Access.Permit Permit { get; init; } = Docker.Access.Permit.All;

    /// <summary>The managers' verdict on the plan's specs; null before they were asked, and for stock managers.</summary>
    public AdmissionResult? Admission { get; init; }

    private Dictionary<string, Node> NodesById { get; init; } = [];

    public Service? FindService(string name) => Services.FirstOrDefault(service => service.Spec.Name == name);

    public Node? FindNode(string? id) => id is null ? null : NodesById.GetValueOrDefault(id);

    public bool IsRunningJob(Service? service) =>
        service?.Spec.IsJob() == true && Tasks[service.ID].Any(task => task.IsRunning());

    /// <summary>The services of any project that mount a volume or host folder. Skep's volume helpers do not count.</summary>
    public IEnumerable<Service> UsersOf(string source) => Services.Concat(Others)
        .Where(service => service.Spec.Stack() != VolumeLabels.Stack)
        .Where(service => service.Spec.MountedData().Contains(source));

    /// <summary>Why a node takes no tasks, in a word or two; null if it does, or will once the plan activates it.</summary>
    public static string? WhyUnavailable(Node? node) => node switch
    {
        null => "no longer in the cluster",
        { Status.State: not NodeState.Ready } => node.Status.State.Name(),
        { Spec.Availability: "pause" } => "paused",
        { Spec.Availability: "drain" } when !SpareManagers.IsSpare(node) => "drained",
        _ => null,
    };
}

/// <summary>A registry's answer about a tag.</summary>
/// <param name="Digest">Null if there was none.</param>
/// <param name="Error">Why there was none.</param>
public sealed record ResolvedImage(string? Digest, string Error = "");

/// <summary>The nodes' answers about a volume, as node IDs. Nodes in neither set did not answer.</summary>
public sealed record VolumeSearch(IReadOnlySet<string> Found, IReadOnlySet<string> Missing)
{
    /// <summary>Whether a move or restore has left every copy that was found; null if no helper has looked.</summary>
    public bool? AreOld { get; init; }
}
