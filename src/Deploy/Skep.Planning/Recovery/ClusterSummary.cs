using System.Text.Json.Serialization;

namespace Skep.Planning.Recovery;

/// <summary>What a recovery must know of a saved cluster before it runs. Backups have it, so fields are only added.</summary>
/// <param name="SkepVersion">That of the manager.</param>
public sealed record ClusterSummary(string ClusterId, string SkepVersion, IReadOnlyList<SavedNode> Nodes, IReadOnlyList<string> Services)
{
    /// <summary>The volumes and writable bind mounts of its services that had no backup.</summary>
    public IReadOnlyList<string>? Unsaved { get; init; }

    /// <summary>By volume: its last backup when the cluster was saved. Shared volumes are left out.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset>? Saved { get; init; }

    public bool HasMesh { get; init; }

    /// <summary>Whether it has users, for whom the managers serve TLS.</summary>
    public bool HasUsers { get; init; }

    /// <summary>Whether the state is encrypted with the unlock key.</summary>
    public bool IsLocked { get; init; }

    /// <summary>Whether its automation was paused.</summary>
    public bool IsPaused { get; init; }
}

public sealed record SavedNode(string Id, string Hostname, bool IsManager, bool IsDrained, IReadOnlyDictionary<string, string> Labels);

/// <summary>One backup of a cluster in the storage.</summary>
/// <param name="Snapshot">The ID of the snapshot with its state.</param>
/// <param name="ImageBytes">The size of its images; null if it has none.</param>
public sealed record ClusterBackupInfo(string Snapshot, DateTimeOffset Time, long? ImageBytes, ClusterSummary Summary);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ClusterBackupInfo))]
public sealed partial class RecoveryJson : JsonSerializerContext;
