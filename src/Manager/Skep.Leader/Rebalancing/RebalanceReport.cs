using System.Text.Json.Serialization;

namespace Skep.Leader.Rebalancing;

/// <summary>What rebalancing would do now.</summary>
/// <param name="IsMeasured">Whether agents tell what tasks use.</param>
public sealed record RebalanceReport(IReadOnlyList<MoveRow> Moves, IReadOnlyList<StayRow> Stays, bool IsMeasured);

public sealed record MoveRow(string ServiceId, string Task, string From, string To, string Why)
{
    public static MoveRow Of(PlannedMove move) =>
        new(move.Task.ServiceId, $"{move.Task.Spec.ServiceAnnotations.Name}.{move.Task.Slot}", move.From, move.To, move.Why);
}

/// <summary>Asks which of these nodes could be emptied together.</summary>
/// <param name="Headroom">The percentage of CPU and of memory that must stay free on the other nodes.</param>
public sealed record ConsolidationRequest(IReadOnlyList<string> NodeIds, int Headroom);

/// <param name="Obstacle">Why the node cannot be emptied; empty if it can.</param>
public sealed record ConsolidationRow(string NodeId, string Node, IReadOnlyList<MoveRow> Moves, string Obstacle);

public sealed record StayRow(string Service, string Why);

/// <summary>How far the rebalancing of a service is.</summary>
/// <param name="Failure">Why it has stopped early; empty if it has not.</param>
public sealed record RebalanceProgress(string ServiceId, string Service, bool IsDone, int Moved, string Failure);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RebalanceReport))]
[JsonSerializable(typeof(IReadOnlyList<RebalanceProgress>))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(ConsolidationRequest))]
[JsonSerializable(typeof(IReadOnlyList<ConsolidationRow>))]
public sealed partial class RebalanceJson : JsonSerializerContext;
