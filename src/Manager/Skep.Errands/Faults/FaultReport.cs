using System.Globalization;
using System.Text.Json;

namespace Skep.Errands.Faults;

/// <summary>What a webhook gets: one change of the problems with one cause. Chat programs show its text.</summary>
/// <param name="Fault">A <see cref="FaultKind"/>, such as node-down; resolved for an end.</param>
/// <param name="Names">The first names of what is concerned.</param>
/// <param name="Count">How many are concerned.</param>
/// <param name="Id">A report that arrives twice has the same ID.</param>
public sealed record FaultReport(string Text, string Fault, IReadOnlyList<string> Names, int Count, DateTimeOffset At, string Id)
    : Notification
{
    private const int MaxDescribed = 5;
    private const int MaxText = 8000;

    /// <summary>begin, worse or end. This and the following fields are null in a report of 0.4.0.</summary>
    public string? Event { get; init; }

    /// <summary>For an end, the fault that has ended.</summary>
    public string? Resolves { get; init; }

    public string? Cause { get; init; }

    public string? Severity { get; init; }

    public IReadOnlyList<string>? Projects { get; init; }

    internal static string NameOf(Enum value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    internal static string Shorten(string text, int length) =>
        text.Length <= length ? text : $"{text[..(length - (char.IsHighSurrogate(text[length - 2]) ? 2 : 1))]}…";

    /// <param name="changed">They have one kind and one cause.</param>
    /// <param name="open">The receiver's alerts that still fire.</param>
    internal static FaultReport Of(
        AlertChange change, IReadOnlyList<TrackedAlert> changed, IEnumerable<Alert> open, Subscription receiver,
        DateTimeOffset now, long id)
    {
        var alerts = changed.Select(tracked => tracked.Alert).ToList();
        var (all, isEnd) = (Alert.Merge(alerts), change == AlertChange.End);
        var names = string.Join(", ", all.Names) + (all.Count > Alert.MaxNames ? $" and {all.Count - all.Names.Count} more" : "");
        var subjects = alerts.Select(alert => (alert.SubjectKind, alert.Subject)).ToHashSet();
        var remaining = open.Where(alert => subjects.Contains((alert.SubjectKind, alert.Subject)));
        IEnumerable<string> lines = isEnd
            ? [$"Resolved: {(all.Names.Count > 0 ? names : all.Subject)}", .. changed.Take(MaxDescribed).Select(EndOf),
                .. remaining.Take(MaxDescribed).Select(alert => $"Still open: {alert.Summary}")]
            : [.. all.Names.Count > 0 ? [Headline(all.Kind, names)] : Array.Empty<string>(),
                .. alerts.Select(alert => alert.Text).Distinct().Take(MaxDescribed)];
        var text = (change == AlertChange.Worse ? "Worse: " : "") + string.Join('\n', lines);
        var fault = isEnd ? "resolved" : NameOf(all.Kind);
        return new(Shorten(text, MaxText), fault, all.Names, all.Count, now, string.Create(CultureInfo.InvariantCulture, $"{fault}-{id}"))
        {
            Event = NameOf(change),
            Resolves = isEnd ? NameOf(all.Kind) : null,
            Cause = all.Cause,
            Severity = NameOf(all.Severity),
            Projects = [.. receiver.ProjectsOf(all)],
        };
    }

    private static string EndOf(TrackedAlert tracked) =>
        $"{(tracked.Phase == AlertPhase.Firing ? "No longer critical" : "Ended")}: {tracked.Alert.Summary}";

    private static string Headline(FaultKind kind, string names) => kind switch
    {
        FaultKind.NodeDown => $"Nodes are down: {names}. Their tasks are rescheduled. See: docker node ls",
        FaultKind.ServiceShort => $"Services are missing tasks: {names}. See: skep why, skep history",
        FaultKind.TaskFlaps => $"Tasks fail repeatedly: {names}. See: skep logs, skep history",
        FaultKind.UpdateStopped => $"Updates were paused or rolled back: {names}. See: skep history",
        FaultKind.QuorumAtRisk => $"Managers are unreachable: {names}. If one more fails, the cluster loses its quorum. See: skep doctor",
        _ => $"Not healthy: {names}. See: skep status",
    };
}
