using System.Text.Json.Serialization;
using Skep.View.Health;

namespace Skep.View;

/// <summary>What the first screen shows: is the cluster healthy, what is wrong and why, and what changes now.</summary>
/// <param name="Version">Changes with the cluster. Ask with it, and the answer comes when there is something new.</param>
/// <param name="IsSkep">Whether skepd manages the cluster. Stock managers tell less: no sizes of networks, no obstacles of nodes.</param>
/// <param name="Health">See <see cref="Verdict.Health"/>.</param>
/// <param name="TroublesTotal">How many troubles there are; Troubles has the worst ones.</param>
public sealed record Overview(
    string Version,
    string Cluster,
    bool IsSkep,
    DateTimeOffset Time,
    string Health,
    IReadOnlyList<Trouble> Troubles,
    int TroublesTotal,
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

    /// <summary>The first ones, the worst first. Null from a manager of 0.2.0.</summary>
    public RowPage<ApplicationRow>? Applications { get; init; }

    /// <summary>Whether the cluster has no leader, so that nodes and tasks are counted as they were last known.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>When that was; null if it is not known.</summary>
    public DateTimeOffset? LastKnown { get; init; }
}

/// <summary>One thing that is wrong, in words, with what helps.</summary>
/// <param name="Severity">warning, or critical: something does not run or may soon be lost.</param>
/// <param name="Kind">What it is about: service, application, node, link, managers, network, proxy, cluster or repository.</param>
/// <param name="Id">The id of that object; empty for managers.</param>
/// <param name="Name">The name of that object.</param>
/// <param name="Text">Whole sentences. Lines that begin with spaces are details.</param>
/// <param name="Remedy">What to do, with commands between backticks; empty if nothing must be done.</param>
/// <param name="LogOf">The id of the task whose last lines explain it; null for none.</param>
/// <param name="Since">When it began; null where that is not known.</param>
public sealed record Trouble(string Severity, string Kind, string Id, string Name, string Text, string Remedy = "", string? LogOf = null, DateTimeOffset? Since = null)
{
    /// <summary>For a failure that is over, what was said while it lasted.</summary>
    [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull)]
    public Trouble? Earlier { get; init; }

    /// <summary>For those who explain a rollback, which has ended the failure.</summary>
    public Trouble WhileItLasted() => Earlier is null ? this : Earlier with { LastWords = LastWords };

    /// <summary>What that task printed last, the oldest line first.</summary>
    public IReadOnlyList<string>? LastWords { get; init; }

    /// <summary>The applications that it harms.</summary>
    public IReadOnlyList<string> Applications { get => field ?? []; init; }

    /// <summary>The kinds of conditions that it is a cause of.</summary>
    public IReadOnlyList<string> Conditions { get => field ?? []; init; }

    /// <summary>The name of the node that is down, if the service waits for its data there.</summary>
    [JsonIgnore]
    public string? LostNode { get; init; }

    /// <summary>Null unless others may have the same root cause, such as a CA or a storage that is unreachable.</summary>
    [JsonIgnore]
    public SharedCause? Shared { get; init; }

    /// <summary>The text, and for how long it has been so.</summary>
    public string TextAt(DateTimeOffset now)
    {
        var end = Text.IndexOf('\n', StringComparison.Ordinal) is >= 0 and var line ? line : Text.Length;
        return Since is { } since ? Text.Insert(end, $" (for {ServiceTroubles.Ago(now - since)})") : Text;
    }

    /// <summary>Whether it concerns the safety of data, and makes no task fail.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAboutData { get; init; }

    /// <summary>What stays the same while the text counts seconds. With the id it tells one trouble from others.</summary>
    [JsonIgnore]
    public string Cause { get; init; } = "";
}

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
/// <param name="Role">leader, reachable or unreachable.</param>
/// <param name="LogIndex">How far its log has come; null where it is not known.</param>
/// <param name="RoundTripMs">How long it takes to answer the leader; null where it is not known, and for the leader.</param>
public sealed record ManagerRow(string NodeId, string Name, string Role, string Address, long? LogIndex = null, double? RoundTripMs = null);

/// <summary>A group of nodes on the map.</summary>
/// <param name="Name">The value of the label that the map is grouped by; empty for nodes without it.</param>
public sealed record NodeGroup(string Name, IReadOnlyList<NodeCell> Nodes);

/// <summary>A node as a cell of the map. Thousands are sent at once, so the names are short.</summary>
/// <param name="S">State: r ready, d down, u unknown or disconnected, p paused, x drained.</param>
/// <param name="L">Load: the larger share of reserved cores or memory, in percent.</param>
/// <param name="T">Tasks that should run there.</param>
public sealed record NodeCell(string Id, string N, char S, int L, int T);
