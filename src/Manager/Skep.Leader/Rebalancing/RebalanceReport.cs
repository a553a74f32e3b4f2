using System.Text.Json.Serialization;

namespace Skep.Leader.Rebalancing;

/// <summary>What rebalancing would do now.</summary>
/// <param name="IsMeasured">Whether agents tell what tasks use.</param>
public sealed record RebalanceReport(IReadOnlyList<MoveRow> Moves, IReadOnlyList<StayRow> Stays, bool IsMeasured);

public sealed record MoveRow(string ServiceId, string Task, string From, string To, string Why);

public sealed record StayRow(string Service, string Why);

/// <summary>How far the rebalancing of a service is.</summary>
/// <param name="Failure">Why it has stopped early; empty if it has not.</param>
public sealed record RebalanceProgress(string ServiceId, string Service, bool IsDone, int Moved, string Failure);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RebalanceReport))]
[JsonSerializable(typeof(IReadOnlyList<RebalanceProgress>))]
[JsonSerializable(typeof(string[]))]
public sealed partial class RebalanceJson : JsonSerializerContext;
