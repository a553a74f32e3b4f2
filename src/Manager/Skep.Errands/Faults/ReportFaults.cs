using Google.Protobuf;

namespace Skep.Errands.Faults;

/// <summary>Where alerts come from, and where they go.</summary>
public sealed record FaultOutlet(IAlertSource Source, IReadOnlyList<IReceiver> Receivers);

/// <summary>
/// Checks for problems every few seconds, and sends what <see cref="AlertLedger"/> decides. A report is in the record
/// before it is posted, so the next leader repeats it with the same ID. A run waits for no receiver: it starts one
/// request for each, and a later run collects the answer.
/// </summary>
public sealed class ReportFaults(FaultOutlet outlet, TimeProvider time, ILogger logger) : IErrand
{
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_answerInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_resendInterval = TimeSpan.FromMinutes(1);

    /// <summary>A report that its receiver rejects holds up the next ones only for so long.</summary>
    private static readonly TimeSpan s_rejectionPeriod = TimeSpan.FromMinutes(2);

    private readonly Sender[] _senders = [.. outlet.Receivers.Select(receiver => new Sender(receiver))];
    private AlertLedger? _ledger;
    private string _cluster = "";
    private long? _checkedAt;
    private ByteString _saved = ByteString.Empty;
    private bool _hasChanges;

    public string Name => "reporting faults";

    public bool IsWokenBy(Change change) => false;

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        ArgumentNullException.ThrowIfNull(run);
        _ledger ??= new(_saved = run.Record, [.. outlet.Receivers.Select(receiver => receiver.Subscription)]);
        var isCheckDue = HasPassed(s_checkInterval, _checkedAt);
        if (isCheckDue)
        {
            var began = time.GetTimestamp();
            if (await outlet.Source.ReadAsync(run.Store, run.Ending) is not { } present)
                return s_checkInterval;
            _ledger.Observe(present.Alerts, time.GetUtcNow());
            (_cluster, _checkedAt, _hasChanges) = (present.Cluster, began, true);
        }

        var due = new List<(Sender, Notification)>();
        foreach (var sender in _senders)
        {
            await CollectAsync(sender, _ledger);
            if (sender.Request is not null || (sender.Failure is not null && !isCheckDue))
                continue;
            if (NextFor(sender, _ledger) is { } notification)
                due.Add((sender, notification));
            else
                sender.Failure = null;
        }
        _hasChanges |= due.Count > 0;
        await SaveAsync(run, _ledger);
        foreach (var (sender, notification) in due)
            sender.Request = (notification, sender.Receiver.PostAsync(notification, run.Ending));

        if (_senders.Select(sender => sender.Failure).OfType<string>().ToList() is [_, ..] failures)
            run.ReportFailure(string.Join("; ", failures), isNew: isCheckDue);
        var untilCheck = s_checkInterval - time.GetElapsedTime(_checkedAt!.Value);
        return untilCheck < s_answerInterval || Array.Exists(_senders, sender => sender.Request is not null)
            ? s_answerInterval
            : untilCheck;
    }

    private bool HasPassed(TimeSpan interval, long? since) => since is not { } then || time.GetElapsedTime(then) >= interval;

    private Notification? NextFor(Sender sender, AlertLedger ledger)
    {
        var (receiver, isResendDue) = (sender.Receiver.Subscription, HasPassed(s_resendInterval, sender.DeliveredAt));
        return receiver.Format switch
        {
            ReceiverFormat.Heartbeat => isResendDue ? new Heartbeat() : null,
            ReceiverFormat.Alertmanager => ledger.NextBatch(receiver, _cluster, isResendDue, time.GetUtcNow()),
            _ => ledger.NextReport(receiver, time.GetUtcNow()),
        };
    }

    private async Task CollectAsync(Sender sender, AlertLedger ledger)
    {
        if (sender.Request is not (var notification, { IsCompleted: true } answer))
            return;
        var receiver = sender.Receiver.Subscription;
        (sender.Request, _hasChanges) = (null, true);
        if (await answer is not { } failure)
        {
            (sender.Failure, sender.DeliveredAt) = (null, time.GetTimestamp());
            ledger.Done(receiver, notification);
            return;
        }
        var what = notification is Heartbeat ? "the heartbeat" : "an alert";
        var text = $"the receiver '{receiver.Name}' did not accept {what}: {failure.Reason}";
        if (text != sender.Failure)
            logger.AlertNotDelivered(text);
        (sender.Failure, sender.DeliveredAt) = (text, null);
        if (notification is FaultReport report
            && TrackedAlert.Between(report.At, time.GetUtcNow()) >= (failure.IsRejected ? s_rejectionPeriod : AlertLedger.RetryPeriod))
        {
            logger.AlertDropped(receiver.Name, report.Text);
            ledger.Done(receiver, report);
        }
    }

    /// <summary>Without a record, alerts still go out, and a new leader may repeat them.</summary>
    private async Task SaveAsync(ErrandRun run, AlertLedger ledger)
    {
        if (_hasChanges && run.HasRecord && ledger.ToRecord() is { Length: <= ErrandRun.MaxRecordBytes } content && content != _saved)
        {
            await run.RecordAsync(content);
            _saved = content;
        }
        _hasChanges = false;
    }

    private sealed class Sender(IReceiver receiver)
    {
        public IReceiver Receiver => receiver;

        /// <summary>Null if none is on its way. It ends with the term.</summary>
        public (Notification Notification, Task<DeliveryFailure?> Answer)? Request { get; set; }

        /// <summary>Why the last request failed; null if it succeeded.</summary>
        public string? Failure { get; set; }

        /// <summary>When the last request succeeded; null if it failed.</summary>
        public long? DeliveredAt { get; set; }
    }
}
