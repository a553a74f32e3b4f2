using System.Text.Json.Serialization;

namespace Skep.Errands.Faults;

internal enum AlertPhase
{
    /// <summary>It has not lasted long enough to be posted.</summary>
    Pending,

    Firing,

    /// <summary>It is kept until all receivers know, and to notice flapping.</summary>
    Resolved,
}

/// <summary>What a receiver knows of an alert. A receiver without one has no such alert open.</summary>
internal enum Delivery
{
    BeginDue,
    WorseDue,
    Sent,
}

internal enum AlertChange
{
    Begin,
    Worse,
    End,
}

/// <summary>The life of one problem. Each has its own timers, so none can silence another.</summary>
internal sealed class TrackedAlert
{
    /// <summary>A problem that returns so soon after its end is flapping.</summary>
    private static readonly TimeSpan s_flapWindow = TimeSpan.FromMinutes(15);

    /// <summary>How long a problem must stay away, by how often it has returned.</summary>
    private static readonly TimeSpan[] s_endDelays = [TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(8)];

    /// <summary>While it fires, the worst that it has been.</summary>
    public required Alert Alert { get; set; }

    public AlertPhase Phase { get; set; }

    public DateTimeOffset StartedAt { get; set; }

    public DateTimeOffset? EndedAt { get; set; }

    public DateTimeOffset? AbsentSince { get; set; }

    /// <summary>Since when a critical alert has been a warning only.</summary>
    public DateTimeOffset? MilderSince { get; set; }

    public bool WasCritical { get; set; }

    /// <summary>How often it has returned, or become critical again.</summary>
    public int Flaps { get; set; }

    /// <summary>Whether it is an old event, which is not posted.</summary>
    public bool IsMuted { get; set; }

    /// <summary>By the receiver's name.</summary>
    public Dictionary<string, Delivery> Deliveries { get => field ??= []; set; }

    [JsonIgnore]
    public bool IsSettled => Phase == AlertPhase.Resolved && Deliveries.Count == 0;

    /// <summary>The time between two readings of wall clocks, which differ between managers and may be set back.</summary>
    public static TimeSpan Between(DateTimeOffset earlier, DateTimeOffset now) => (now - earlier).Duration();

    public bool CanBeForgotten(DateTimeOffset now) =>
        Phase == AlertPhase.Resolved
        && (EndedAt is not { } end || Between(end, now) >= (IsSettled ? s_flapWindow : AlertLedger.RetryPeriod));

    /// <param name="present">Null if the problem is not there now.</param>
    public void Observe(Alert? present, IReadOnlyList<Subscription> receivers, DateTimeOffset now)
    {
        foreach (var removed in Deliveries.Keys.Except(receivers.Select(receiver => receiver.Name)).ToList())
            Deliveries.Remove(removed);
        if (present is null)
            ObserveAbsence(now);
        else if (Phase == AlertPhase.Firing)
            Update(present, now);
        else
            Begin(present, now);
        foreach (var receiver in receivers.Where(FiresFor))
            Deliveries.TryAdd(receiver.Name, Delivery.BeginDue);
    }

    public bool FiresFor(Subscription receiver) => Phase == AlertPhase.Firing && !IsMuted && receiver.Covers(Alert);

    /// <returns>Null if the receiver is up to date. One that has missed a whole problem gets its beginning first.</returns>
    public AlertChange? DueFor(Subscription receiver) => !Deliveries.TryGetValue(receiver.Name, out var delivery) ? null
        : delivery == Delivery.BeginDue ? AlertChange.Begin
        : delivery == Delivery.WorseDue ? AlertChange.Worse
        : FiresFor(receiver) || (IsMuted && Phase == AlertPhase.Firing) ? null
        : AlertChange.End;

    public void MarkSent(Subscription receiver, AlertChange change)
    {
        if (change == AlertChange.End)
            Deliveries.Remove(receiver.Name);
        else
            Deliveries[receiver.Name] = Delivery.Sent;
    }

    /// <summary>The managers have waited before they call a node down. Every deployment stops and starts tasks.</summary>
    private static TimeSpan BeginDelayOf(FaultKind kind) => TimeSpan.FromSeconds(kind switch
    {
        FaultKind.ServiceShort => 30,
        FaultKind.Unhealthy => 15,
        _ => 0,
    });

    private void Begin(Alert present, DateTimeOffset now)
    {
        if (Phase == AlertPhase.Resolved)
            (Phase, StartedAt) = (AlertPhase.Pending, now);
        (Alert, AbsentSince, MilderSince) = (present, null, null);
        if (Between(StartedAt, now) < BeginDelayOf(present.Kind))
            return;
        if (EndedAt is not null)
        {
            CountFlap();
            IsMuted = false;
        }
        (Phase, EndedAt, WasCritical) = (AlertPhase.Firing, null, false);
        MakeDue(Delivery.BeginDue);
    }

    private void CountFlap() => Flaps = Math.Min(Flaps + 1, s_endDelays.Length - 1);

    private void MakeDue(Delivery due)
    {
        foreach (var (receiver, _) in Deliveries.Where(delivery => delivery.Value == Delivery.Sent).ToList())
            Deliveries[receiver] = due;
    }

    private void Update(Alert present, DateTimeOffset now)
    {
        var before = Alert;
        IsMuted &= AbsentSince is null; // what has returned is news
        (AbsentSince, MilderSince) = (null, present.Severity < before.Severity ? MilderSince ?? now : null);
        var isStillCritical = MilderSince is { } since && Between(since, now) < s_endDelays[Flaps];
        if (WasCritical && present.Severity > before.Severity)
            CountFlap();
        WasCritical |= before.Severity == AlertSeverity.Critical;
        // A count must grow by half, or each task of a large service would be a message.
        var hasSpread = present.Kind > before.Kind
            || (present.Kind == before.Kind && present.Count > before.Count && present.Count * 2 >= before.Count * 3);
        var widest = hasSpread ? present : before;
        Alert = present with
        {
            Severity = isStillCritical ? before.Severity : present.Severity,
            Projects = [.. before.Projects.Union(present.Projects)],
            Kind = widest.Kind,
            Names = widest.Names,
            Count = widest.Count,
            // Its numbers change often, and each change would be a write to the log.
            Summary = hasSpread || present.Severity > before.Severity ? present.Summary : before.Summary,
            Text = present.Text,
        };
        if (hasSpread || present.Severity > before.Severity || Alert.Projects.Count > before.Projects.Count)
            MakeDue(Delivery.WorseDue);
    }

    private void ObserveAbsence(DateTimeOffset now)
    {
        if (Phase == AlertPhase.Pending)
            Phase = AlertPhase.Resolved;
        else if (Phase == AlertPhase.Firing && Between(AbsentSince ??= now, now) >= s_endDelays[Flaps])
            (Phase, EndedAt) = (AlertPhase.Resolved, now);
    }
}
