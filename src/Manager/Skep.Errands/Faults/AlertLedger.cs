using Google.Protobuf;

namespace Skep.Errands.Faults;

/// <summary>
/// Decides what each receiver is sent. It keeps what a receiver knows of each problem, and no queue of events: so a
/// receiver that was down catches up, and loses nothing.
/// </summary>
internal sealed class AlertLedger
{
    /// <summary>How long the ledger waits for a receiver that is down.</summary>
    public static readonly TimeSpan RetryPeriod = TimeSpan.FromDays(1);

    /// <summary>Further problems share one alert for each cause and severity, which bounds the record.</summary>
    internal const int Capacity = 300;

    private readonly IReadOnlyList<Subscription> _receivers;
    private readonly Dictionary<(string, string, string), TrackedAlert> _alerts;
    private readonly Dictionary<string, List<FaultReport>> _outbox;
    private long _lastId;
    private bool _isFirstLeader;

    /// <summary>What a leader of 0.4.0 has posted.</summary>
    private IReadOnlyList<Fault> _inherited;

    /// <param name="record">What <see cref="ToRecord"/> gave, on this or another manager; empty if there is none.</param>
    public AlertLedger(ByteString record, IReadOnlyList<Subscription> receivers)
    {
        var stored = AlertRecord.Parse(record);
        (_receivers, _lastId, _isFirstLeader, _inherited) = (receivers, stored.LastId, record.IsEmpty, stored.InheritedFaults());
        _alerts = (stored.Alerts ?? []).ToDictionary(tracked => tracked.Alert.Key);
        _outbox = receivers.Where(receiver => receiver.Format == ReceiverFormat.Webhook)
            .ToDictionary(receiver => receiver.Name, receiver => stored.OutboxOf(receiver.Name).ToList());
    }

    public ByteString ToRecord() => AlertRecord.Of([.. _alerts.Values], _outbox, _lastId).ToBytes();

    /// <param name="present">All that is wrong now.</param>
    public void Observe(IReadOnlyList<Alert> present, DateTimeOffset now)
    {
        var alerts = WithinCapacity(present);
        // A service whose cause changes at every check has been failing all the time.
        var pending = _alerts.Values.Where(tracked => tracked.Phase == AlertPhase.Pending)
            .ToLookup(tracked => (tracked.Alert.SubjectKind, tracked.Alert.Subject), tracked => tracked.StartedAt);
        foreach (var (key, alert) in alerts.Where(alert => !_alerts.ContainsKey(alert.Key)))
        {
            _alerts[key] = new()
            {
                Alert = alert,
                StartedAt = pending[(alert.SubjectKind, alert.Subject)].Append(now).Min(),
                // An update stays rolled back until the next one, so it may be months old.
                IsMuted = _isFirstLeader && alert.Kind == FaultKind.UpdateStopped,
            };
        }
        Inherit(now);
        foreach (var (key, tracked) in _alerts.ToList())
        {
            tracked.Observe(alerts.GetValueOrDefault(key), _receivers, now);
            if (tracked.CanBeForgotten(now) || (tracked.IsSettled && _alerts.Count >= Capacity))
                _alerts.Remove(key);
        }
        (_isFirstLeader, _inherited) = (false, []);
    }

    /// <summary>The report that a webhook is to get. It stays the same, also for the next leader, until <see cref="Done"/>.</summary>
    public FaultReport? NextReport(Subscription receiver, DateTimeOffset now)
    {
        var outbox = _outbox[receiver.Name];
        if (outbox.Count > 0)
            return outbox[0];
        var due = (
            from tracked in _alerts.Values
            let change = tracked.DueFor(receiver)
            where change is not null
            orderby change == AlertChange.End, tracked.Alert.Severity descending, tracked.StartedAt
            group tracked by (Change: change.GetValueOrDefault(), tracked.Alert.Kind, tracked.Alert.Cause)).FirstOrDefault();
        if (due is null)
            return null;
        _lastId = Math.Max(_lastId + 1, now.ToUnixTimeMilliseconds());
        var open = _alerts.Values.Where(tracked => tracked.FiresFor(receiver)).Select(tracked => tracked.Alert);
        outbox.Add(FaultReport.Of(due.Key.Change, [.. due], open, receiver, now, _lastId));
        foreach (var tracked in due)
            tracked.MarkSent(receiver, due.Key.Change);
        return outbox[0];
    }

    /// <summary>All that an Alertmanager is to know.</summary>
    /// <param name="isResendDue">Whether it gets the alerts although none has changed.</param>
    public AlertBatch? NextBatch(Subscription receiver, string cluster, bool isResendDue, DateTimeOffset now)
    {
        var own = _alerts.Values.Where(tracked => tracked.Deliveries.ContainsKey(receiver.Name)).ToList();
        if (!own.Exists(tracked => isResendDue || tracked.DueFor(receiver) is not null))
            return null;
        // A change while the batch is on its way is due again. After a failure, everything is resent.
        foreach (var tracked in own.Where(tracked => tracked.FiresFor(receiver)))
            tracked.MarkSent(receiver, AlertChange.Begin);
        return new(cluster, receiver, now,
        [
            .. own.Select(tracked =>
                new BatchedAlert(tracked.Alert, tracked.StartedAt, tracked.FiresFor(receiver) ? null : tracked.EndedAt ?? now)),
        ]);
    }

    /// <summary>The notification was delivered, or given up.</summary>
    public void Done(Subscription receiver, Notification notification)
    {
        if (notification is FaultReport report)
            _outbox[receiver.Name].Remove(report);
        foreach (var ended in (notification as AlertBatch)?.Alerts.Where(sent => sent.EndedAt is not null) ?? [])
        {
            if (_alerts.TryGetValue(ended.Alert.Key, out var tracked))
                tracked.MarkSent(receiver, AlertChange.End);
        }
    }

    private Dictionary<(string, string, string), Alert> WithinCapacity(IReadOnlyList<Alert> present)
    {
        var room = Capacity - _alerts.Values.Count(tracked => !tracked.IsSettled);
        return present.GroupBy(alert => alert.Key, (_, same) => Alert.Merge([.. same]))
            .OrderByDescending(alert => alert.Severity)
            .Select(alert => _alerts.ContainsKey(alert.Key) || room-- > 0 ? alert
                : alert with { Subject = alert.Severity == AlertSeverity.Critical ? "others (critical)" : "others" })
            .GroupBy(alert => alert.Key)
            .ToDictionary(same => same.Key, same => Alert.Merge([.. same]));
    }

    /// <summary>The webhook gets nothing a second time that a leader of 0.4.0 has posted, but it gets the ends.</summary>
    private void Inherit(DateTimeOffset now)
    {
        // That leader names managers by their addresses, and chooses among the kinds for a service in its own way.
        static (FaultKind, string) Identity(FaultKind kind, string name) => kind switch
        {
            FaultKind.QuorumAtRisk => (kind, ""),
            FaultKind.ServiceShort or FaultKind.TaskFlaps => (FaultKind.Unhealthy, name),
            _ => (kind, name),
        };
        if (_inherited.Count == 0)
            return;
        var known = _alerts.Values.ToLookup(tracked => Identity(tracked.Alert.Kind, tracked.Alert.Subject));
        foreach (var fault in _inherited)
        {
            var (same, alert) = (known[Identity(fault.Kind, fault.Owner)].ToList(), Alert.Of(fault));
            if (same.Count == 0 && _alerts.Count < Capacity && !_alerts.ContainsKey(alert.Key))
                same.Add(_alerts[alert.Key] = new() { Alert = alert, StartedAt = now, IsMuted = true });
            foreach (var tracked in same)
            {
                (tracked.Phase, tracked.Deliveries[Subscription.Webhook]) = (AlertPhase.Firing, Delivery.Sent);
                tracked.IsMuted |= fault.Kind == FaultKind.UpdateStopped;
            }
        }
    }
}
