using Skep.Leader.Rebalancing;

namespace Skep.Leader.Scaling;

public enum LoadKind
{
    Cpu,
    Memory,
    Requests,
    Query,
    Queue,
}

/// <summary>One figure that the replicas follow.</summary>
/// <param name="PerReplica">How much of it one replica is to take.</param>
/// <param name="Address">Of the Prometheus or the queue.</param>
/// <param name="Question">The query, or the field of the queue's answer.</param>
public sealed record LoadTarget(LoadKind Kind, double PerReplica, Uri? Address = null, string Question = "")
{
    /// <summary>Its part of what an agent tells of a task.</summary>
    public double In(Amount used) => Kind switch
    {
        LoadKind.Cpu => used.Cores,
        LoadKind.Memory => used.Memory,
        _ => throw new InvalidOperationException($"agents do not tell {Kind}"),
    };

    /// <summary>How a Prometheus is asked for it.</summary>
    public string QueryOf(string service) => Kind switch
    {
        LoadKind.Cpu => $$"""sum(rate(skep_container_cpu_seconds_total{service="{{service}}"}[2m]))""",
        LoadKind.Memory => $$"""sum(skep_container_memory_bytes{service="{{service}}"})""",
        LoadKind.Requests => $$"""sum(rate(skep_edge_requests_total{service="{{service}}"}[2m]))""",
        _ => Question,
    };

    public string Describe(double total) => FormattableString.Invariant(Kind switch
    {
        LoadKind.Cpu => (FormattableString)$"its tasks used {total:0.##} CPUs, with a target of {PerReplica:0.###} each",
        LoadKind.Memory => $"its tasks used {total / (1 << 20):0} MiB, with a target of {PerReplica / (1 << 20):0} each",
        LoadKind.Requests => $"it had {total:0.#} requests per second, with a target of {PerReplica:0.##} per replica",
        _ => $"the {(Kind == LoadKind.Query ? "query returned" : "queue had")} {total:0.##}, with a target of {PerReplica:0.##} per replica",
    });
}
