namespace Skep.Errands.Faults;

public interface IReceiver
{
    Subscription Subscription { get; }

    /// <summary>Answers within seconds.</summary>
    /// <returns>Null if the notification was delivered.</returns>
    Task<DeliveryFailure?> PostAsync(Notification notification, CancellationToken cancellation);
}

public enum ReceiverFormat
{
    /// <summary>A <see cref="FaultReport"/> for each change.</summary>
    Webhook,

    /// <summary>An <see cref="AlertBatch"/> for each change, and every minute.</summary>
    Alertmanager,

    /// <summary>A <see cref="Faults.Heartbeat"/> every minute.</summary>
    Heartbeat,
}

/// <summary>What a receiver gets.</summary>
/// <param name="Name">It stands for the receiver in the record and in messages, because the URL is a secret.</param>
public sealed record Subscription(string Name, ReceiverFormat Format = ReceiverFormat.Webhook)
{
    /// <summary>The name of the receiver of the setting "webhook", the only one that 0.4.0 knows.</summary>
    public const string Webhook = "webhook";

    /// <summary>Empty for all problems, also those of the cluster itself.</summary>
    public IReadOnlyList<string> Projects { get; init; } = [];

    /// <summary>The lowest one.</summary>
    public AlertSeverity Severity { get; init; }

    internal bool Covers(Alert alert) =>
        Format != ReceiverFormat.Heartbeat && alert.Severity >= Severity && (Projects.Count == 0 || ProjectsOf(alert).Any());

    internal IEnumerable<string> ProjectsOf(Alert alert) =>
        alert.Projects.Where(project => Projects.Count == 0 || Projects.Contains(project));
}

/// <summary>What one request to a receiver carries.</summary>
public abstract record Notification;

/// <summary>Says that the cluster has a leader, which checks its health.</summary>
public sealed record Heartbeat : Notification;

/// <param name="Reason">Has no part of the URL.</param>
/// <param name="IsRejected">Whether the receiver objects to this body, and may accept another one.</param>
public sealed record DeliveryFailure(string Reason, bool IsRejected = false);
