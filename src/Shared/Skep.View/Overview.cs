using System.Text.Json.Serialization;
using Skep.View.Health;

namespace Skep.View;

/// <summary>What the first screen shows: is the cluster healthy, what is wrong and why, and what changes now.</summary>
/// <param name="Version">Changes with the cluster. Ask with it, and the answer comes when there is something new.</param>
/// <param name="IsSkep">Whether skepd manages the cluster. Stock managers tell less: no sizes of networks, no obstacles of nodes.</param>
/// <param name="Health">See <see cref="HealthReport.Health"/>.</param>
/// <param name="ProblemsTotal">How many problems there are; Problems has the worst ones.</param>
public sealed record Overview(
    string Version,
    string Cluster,
    bool IsSkep,
    DateTimeOffset Time,
    string Health,
    [property: JsonPropertyName("Troubles")] IReadOnlyList<Problem> Problems,
    [property: JsonPropertyName("TroublesTotal")] int ProblemsTotal,
    IReadOnlyList<Rollout> Rollouts,
    NodeCounts Nodes,
    ServiceCounts Services,
    TaskCounts Tasks,
    IReadOnlyList<ManagerRow> Managers)
{
    public const string Drill = "This cluster is the copy of a recovery drill: it makes no backups, and its automation stays paused.";

    /// <summary>What people call the cluster.</summary>
    public ClusterName Name { get; init; } = ClusterName.Of(null);

    /// <summary>Which nodes are drained or paused, in a sentence; empty if none is.</summary>
    public string? Resting { get; init; }

    /// <summary>The first conditions that lack evidence, one for each reason.</summary>
    public IReadOnlyList<Condition> Unknown { get => field ?? []; init; }

    /// <summary>What a user should know, although it may be meant. Notes change no health status, and raise no alert.</summary>
    public IReadOnlyList<string> Notes { get => field ?? []; init; }

    /// <summary>The first ones, the worst first. Null from a manager of 0.2.0.</summary>
    public RowPage<ApplicationRow>? Applications { get; init; }

    /// <summary>Whether the cluster has no leader, so that nodes and tasks are counted as they were last known.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>When that was; null if it is not known.</summary>
    public DateTimeOffset? LastKnown { get; init; }

    /// <summary>The join tokens with the most nodes.</summary>
    public IReadOnlyList<TokenRow> Tokens { get => field ?? []; init; }

    public IReadOnlyList<ReplicaRow> Replicas { get => field ?? []; init; }
}

/// <summary>A replicated volume.</summary>
/// <param name="Percent">Of a resynchronisation.</param>
/// <param name="Text">The state and the standby, in words.</param>
public sealed record ReplicaRow(string Volume, string Owner, string Standby, string State, int Percent, string Text);

/// <summary>The nodes that have joined with one token.</summary>
/// <param name="Pending">Those that await approval.</param>
public sealed record TokenRow(string Name, bool IsUntrusted, int Nodes, int Ready, int Pending, long RunningTasks);

/// <summary>A service whose tasks are being exchanged or started.</summary>
/// <param name="Text">What happens, in words.</param>
public sealed record Rollout(string ServiceId, string Service, string Text, long Done, long Total);

public sealed record NodeCounts(int Total, int Ready, int Down, int Drained, int Paused);

/// <param name="Whole">Services with as many running tasks as they should have.</param>
public sealed record ServiceCounts(int Total, int Whole);

/// <param name="Waiting">Tasks without a node.</param>
/// <param name="Starting">Tasks that have a node and do not run yet.</param>
public sealed record TaskCounts(long Wanted, long Running, long Waiting, long Starting);

/// <summary>A manager of the cluster.</summary>
/// <param name="LogIndex">How far its log has come; null where it is not known.</param>
/// <param name="RoundTripMs">How long it takes to answer the leader; null where it is not known, and for the leader.</param>
public sealed record ManagerRow(
    string NodeId, string Name, ManagerRole Role, string Address, long? LogIndex = null, double? RoundTripMs = null);

/// <summary>A group of nodes on the map.</summary>
/// <param name="Name">The value of the label that the map is grouped by; empty for nodes without it.</param>
public sealed record NodeGroup(string Name, IReadOnlyList<NodeCell> Nodes);

/// <summary>A node as a cell of the map. Thousands are sent at once, so the names are short.</summary>
/// <param name="S">State: r ready, d down, u unknown or disconnected, p paused, x drained, o offline and untrusted.</param>
/// <param name="L">Load: the larger share of reserved cores or memory, in percent.</param>
/// <param name="T">Tasks that should run there.</param>
public sealed record NodeCell(string Id, string N, char S, int L, int T);
