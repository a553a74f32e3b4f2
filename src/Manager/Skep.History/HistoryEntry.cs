using System.Text;
using System.Text.Json.Serialization;

namespace Skep.History;

/// <summary>
/// One line of the history: a change of the cluster, or somebody's request for one. Of a service's settings it holds only the image and the number of replicas, since others may
/// be secret.
/// </summary>
public sealed record HistoryEntry
{
    /// <summary>The <see cref="Kind"/> of what becomes of a service's update.</summary>
    internal const string UpdateOf = "update of";

    public required DateTimeOffset At { get; init; }

    /// <summary>What kind of object this is about: service, task, node, manager, network, secret, config, swarm or history.</summary>
    public required string Kind { get; init; }

    /// <summary>The object's name, such as web, or web.3 for a task.</summary>
    public string Name { get; init; } = "";

    /// <summary>What happened to it (created, failed, moved); for a request, what was asked for (create, update, remove).</summary>
    public required string What { get; init; }

    /// <summary>The name of the service that it concerns, if any.</summary>
    public string? Service { get; init; }

    /// <summary>The node where it happened.</summary>
    public string? Node { get; init; }

    /// <summary>The node to which a task moved.</summary>
    public string? To { get; init; }

    /// <summary>The reason or the details.</summary>
    public string? Why { get; init; }

    /// <summary>For an eviction: the other service, with whose name <see cref="Why"/> begins.</summary>
    public string? Other { get; init; }

    /// <summary>For the end of a scheduled run: the id of its task, which has its log.</summary>
    public string? Run { get; init; }

    /// <summary>Who asked for it; null if this is no request.</summary>
    public string? By { get; init; }

    /// <summary>The address from which the request came; null for this host.</summary>
    public string? From { get; init; }

    /// <summary>How often the same happened to others within a minute after this one.</summary>
    public int? More { get; init; }

    /// <summary>Where it stands in the history of the manager that told it (<see cref="HistoryQuery.Before"/>). It grows with time, and browsers can count so far.</summary>
    public long? Position { get; init; }

    /// <summary>True for a request that another manager received.</summary>
    public bool? IsCopy { get; init; }

    /// <summary>critical or warning for what went wrong; empty for the rest.</summary>
    [JsonIgnore]
    public string Severity => What switch
    {
        "failed" or "given up" or "down" or "unreachable" => "critical",
        "waits" or "paused" or "paused while it was rolled back" or "is rolled back" or "was rolled back" or "disconnected" or "is incomplete" => "warning",
        "was evicted" or Docker.RecoveryNote.NotRolledBack or Docker.RecoveryNote.NotStarted => "warning",
        "could not be moved" or "missed runs" or "skipped a run" or "cannot be scheduled" or "cannot follow its load" => "warning",
        _ => Why?.StartsWith("refused", StringComparison.Ordinal) == true ? "warning" : "",
    };

    /// <summary>The entry for a reader who may know only the services of one namespace; "" for those outside all.</summary>
    public HistoryEntry Within(string space) => Other is null ? this
        : Wire.FullName.NamespaceOf(Other) == space
            ? this with { Other = Wire.FullName.Short(Other), Why = Wire.FullName.Short(Other) + Why?[Other.Length..] }
            : this with { Other = null, Why = $"another team's service{Why?[Other.Length..]}" };

    /// <summary>The entry as a sentence without its time.</summary>
    public string Describe()
    {
        var text = new StringBuilder();
        if (By is not null)
            return text.Append(By).Append(From is null ? "" : $" at {From}").Append(": ").Append(What).Append(' ').Append(Kind).Append(Name.Length > 0 ? " " : "").Append(Name).Append(": ").Append(Why).ToString();
        text.Append(Kind).Append(Name.Length > 0 ? " " : "").Append(Name).Append(' ').Append(What);
        if (Node is not null && Node != Name)
            text.Append(To is null ? " on " : " from ").Append(Node);
        if (To is not null)
            text.Append(" to ").Append(To);
        if (Why is not null)
            text.Append(": ").Append(Why);
        if (More is not null)
            text.Append($" (and {More} more within a minute)");
        return text.ToString();
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(IReadOnlyList<HistoryEntry>))]
[JsonSerializable(typeof(Dictionary<string, long>))]
public sealed partial class HistoryJson : JsonSerializerContext;
