using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;

namespace Skep.Errands.Faults;

/// <summary>
/// What the next leader must know. A leader of 0.4.0 reads the first four fields, which describe the receiver
/// <see cref="Subscription.Webhook"/>, and drops the others when it writes.
/// </summary>
/// <param name="Present">The names that were posted, and have not ended.</param>
/// <param name="Reported">The rate limit of 0.4.0, which requires the field.</param>
/// <param name="Waiting">The reports that may not have been delivered.</param>
/// <param name="Unhealthy">The names of that kind, which a leader of 0.2.0 cannot read as a key.</param>
/// <param name="Alerts">Null if a leader of 0.4.0 wrote the record.</param>
/// <param name="Outbox">What waits for the other receivers, by their names.</param>
/// <param name="LastId">The number in the newest report's ID.</param>
internal sealed record AlertRecord(
    Dictionary<FaultKind, List<string>> Present,
    Dictionary<FaultKind, DateTimeOffset> Reported,
    List<FaultReport> Waiting,
    List<string>? Unhealthy = null,
    List<TrackedAlert>? Alerts = null,
    Dictionary<string, List<FaultReport>>? Outbox = null,
    long LastId = 0)
{
    public static AlertRecord Parse(ByteString record) =>
        record.IsEmpty ? new([], [], []) : JsonSerializer.Deserialize(record.Span, FaultJson.Default.AlertRecord)!;

    public static AlertRecord Of(List<TrackedAlert> alerts, Dictionary<string, List<FaultReport>> outbox, long lastId)
    {
        var present = alerts
            .Where(tracked => tracked.Phase == AlertPhase.Firing
                && (tracked.IsMuted || tracked.Deliveries.GetValueOrDefault(Subscription.Webhook) != Delivery.BeginDue))
            .GroupBy(tracked => tracked.Alert.Kind, tracked => tracked.Alert.Names)
            .ToDictionary(kind => kind.Key, kind => kind.SelectMany(names => names).Distinct().ToList());
        present.Remove(FaultKind.Unhealthy, out var unhealthy);
        var others = outbox.Where(receiver => receiver.Value.Count > 0).ToDictionary();
        others.Remove(Subscription.Webhook, out var waiting);
        return new(present, [], waiting ?? [], unhealthy, alerts, others, lastId);
    }

    public ByteString ToBytes() => ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(this, FaultJson.Default.AlertRecord));

    public IEnumerable<FaultReport> OutboxOf(string receiver) =>
        receiver == Subscription.Webhook ? Waiting : Outbox?.GetValueOrDefault(receiver) ?? [];

    /// <summary>What a leader of 0.4.0 has posted; empty if a newer one wrote the record.</summary>
    public IReadOnlyList<Fault> InheritedFaults() => Alerts is not null ? [] :
    [
        .. Present.SelectMany(kind => kind.Value, (kind, name) => new Fault(kind.Key, name)),
        .. (Unhealthy ?? []).Select(name => new Fault(FaultKind.Unhealthy, name)),
    ];
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(FaultReport))]
[JsonSerializable(typeof(AlertRecord))]
internal sealed partial class FaultJson : JsonSerializerContext;
