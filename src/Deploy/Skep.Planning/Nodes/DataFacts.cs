namespace Skep.Planning.Nodes;

/// <summary>What a host says that it has.</summary>
/// <param name="Volumes">Its named local volumes that are not empty, without the copies that a move has left.</param>
/// <param name="Paths">Those of the paths that it was asked for that exist and are not empty.</param>
public sealed record DiskContents(IReadOnlySet<string> Volumes, IReadOnlySet<string> Paths);

/// <summary>All that an assessment is made from.</summary>
/// <param name="Tasks">At least those on the assessed nodes, and all of replicated services with data. Ended ones too.</param>
public sealed record DataFacts(IReadOnlyList<Node> Nodes, IReadOnlyList<Service> Services, IReadOnlyList<SwarmTask> Tasks)
{
    /// <summary>By volume.</summary>
    public IReadOnlyDictionary<string, VolumeRecord> Records { get; init; } = new Dictionary<string, VolumeRecord>();

    /// <summary>By volume: the time of its last backup.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Backups { get; init; } = new Dictionary<string, DateTimeOffset>();

    /// <summary>By node ID, for the hosts that have answered.</summary>
    public IReadOnlyDictionary<string, DiskContents> Disks { get; init; } = new Dictionary<string, DiskContents>();

    /// <summary>By node ID, for the replicas of the built-in registry that have answered: their images.</summary>
    public IReadOnlyDictionary<string, IReadOnlySet<string>> Images { get; init; } =
        new Dictionary<string, IReadOnlySet<string>>();
}
