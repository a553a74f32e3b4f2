using System.Text.Json.Nodes;

namespace Skep.Errands.Faults;

/// <param name="EndedAt">Null while it fires.</param>
public sealed record BatchedAlert(Alert Alert, DateTimeOffset StartedAt, DateTimeOffset? EndedAt);

/// <summary>What an Alertmanager gets: all alerts that fire, and those that have just ended.</summary>
public sealed record AlertBatch(string Cluster, Subscription Receiver, DateTimeOffset At, IReadOnlyList<BatchedAlert> Alerts) : Notification
{
    /// <summary>Alertmanager resolves an alert that is not resent within this time.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(5);

    /// <summary>The body of POST /api/v2/alerts. Each project has its own alert, so that routes can match it.</summary>
    internal JsonArray ToJson() =>
    [
        .. from sent in Alerts
           from project in Receiver.ProjectsOf(sent.Alert).DefaultIfEmpty()
           select (JsonNode)ToJson(sent, project),
    ];

    private JsonObject ToJson(BatchedAlert sent, string? project)
    {
        var (alert, endsAt) = (sent.Alert, sent.EndedAt ?? At + s_lifetime);
        var labels = new JsonObject
        {
            ["alertname"] = alert.Cause,
            ["cluster"] = Cluster,
            ["kind"] = alert.SubjectKind,
            ["name"] = alert.Subject,
            // An alert that has become too mild for the receiver ends with the labels that it had there.
            ["severity"] = FaultReport.NameOf(alert.Severity > Receiver.Severity ? alert.Severity : Receiver.Severity),
        };
        if (project is not null)
            labels["project"] = project;
        return new()
        {
            ["labels"] = labels,
            ["annotations"] = new JsonObject { ["summary"] = alert.Summary, ["description"] = alert.Text },
            // Alertmanager refuses an end before the start, which another manager's clock may have given.
            ["startsAt"] = sent.StartedAt < endsAt ? sent.StartedAt : endsAt,
            ["endsAt"] = endsAt,
        };
    }
}
