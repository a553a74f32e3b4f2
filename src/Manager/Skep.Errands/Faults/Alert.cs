using System.Text.Json.Serialization;

namespace Skep.Errands.Faults;

public enum AlertSeverity
{
    Warning,
    Critical,
}

/// <summary>A problem, as far as receivers get it. Its subject and its cause identify it.</summary>
/// <param name="SubjectKind">Such as service or node.</param>
/// <param name="Subject">The name of the object.</param>
/// <param name="Summary">One line.</param>
public sealed record Alert(string SubjectKind, string Subject, string Cause, string Summary)
{
    internal const int MaxNames = 20;

    [JsonIgnore]
    public (string SubjectKind, string Subject, string Cause) Key => (SubjectKind, Subject, Cause);

    public FaultKind Kind { get; init; }

    public AlertSeverity Severity { get; init; }

    /// <summary>The projects that it harms.</summary>
    public IReadOnlyList<string> Projects { get => field ?? []; init; }

    /// <summary>The first nodes, services, tasks or managers that it concerns.</summary>
    public IReadOnlyList<string> Names { get => field ?? [Subject]; init; }

    /// <summary>How many it concerns.</summary>
    public int Count { get; init; } = 1;

    /// <summary>With details, log lines and the remedy. It changes often, so it is not stored.</summary>
    [JsonIgnore]
    public string Text { get => field ?? Summary; init; }

    /// <summary>The alert for a fault that the health report does not describe.</summary>
    public static Alert Of(Fault fault)
    {
        var name = fault.Owner;
        Alert alert = fault.Kind switch
        {
            FaultKind.NodeDown => new("node", name, "node-down", $"{name} is down."),
            FaultKind.QuorumAtRisk => new("managers", "managers", "manager-unreachable", $"The manager {name} is unreachable.")
            {
                Severity = AlertSeverity.Critical,
            },
            FaultKind.UpdateStopped => new("service", name, "update-stopped", $"The update of {name} was paused or rolled back."),
            _ => new("service", name, "unhealthy", $"{name} is not healthy."),
        };
        return alert with { Kind = fault.Kind, Names = [fault.Name] };
    }

    /// <summary>Makes one alert of several, with the subject and the cause of the first of the worst.</summary>
    internal static Alert Merge(IReadOnlyList<Alert> alerts)
    {
        var kind = alerts.Max(alert => alert.Kind);
        var named = alerts.Where(alert => alert.Kind == kind).ToList();
        return alerts.MaxBy(alert => alert.Severity)! with
        {
            Kind = kind,
            Names = [.. named.SelectMany(alert => alert.Names).Distinct().Order(StringComparer.Ordinal).Take(MaxNames)],
            Count = named.Sum(alert => alert.Count),
            Projects = [.. alerts.SelectMany(alert => alert.Projects).Distinct().Order(StringComparer.Ordinal)],
            Text = string.Join('\n', alerts.OrderByDescending(alert => alert.Severity).Select(alert => alert.Text).Distinct().Take(3)),
        };
    }
}

/// <summary>All that is wrong now.</summary>
/// <param name="Cluster">Its name, or else its ID.</param>
public sealed record ClusterAlerts(string Cluster, IReadOnlyList<Alert> Alerts);

public interface IAlertSource
{
    /// <summary>Answers within seconds.</summary>
    /// <returns>Null while the cluster's health is not known.</returns>
    Task<ClusterAlerts?> ReadAsync(StateStore store, CancellationToken cancellation);
}
