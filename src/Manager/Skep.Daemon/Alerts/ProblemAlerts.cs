using Skep.Errands.Faults;
using Skep.View;
using Skep.View.Health;

namespace Skep.Daemon.Alerts;

/// <summary>Turns the problems of the health report into alerts. Pure.</summary>
internal static class ProblemAlerts
{
    private const int MaxSummary = 300;

    /// <summary>All that an alert says about a problem.</summary>
    public static string TextOf(Problem problem, DateTimeOffset now)
    {
        List<string> lines = [problem.TextAt(now)];
        lines.AddRange(problem.LastWords ?? []);
        if (problem.Place is { } place)
            lines.Add($"Place: {place}. skep status looks for the cause on the hosts.");
        if (!problem.Remedy.IsEmpty)
            lines.Add($"→ {problem.Remedy}");
        return string.Join('\n', lines);
    }

    /// <summary>
    /// The report lists problems with a shared cause under one of their subjects, and may choose another one next time.
    /// That would look like an end, so each subject gets its own problem.
    /// </summary>
    public static IEnumerable<Problem> ProblemsOf(HealthReport report)
    {
        var members = (
            from condition in report.Conditions
            from cause in condition.Causes
            where cause.Shared is not null
            group condition by cause into conditions
            let harmed = conditions.Where(condition => condition is { State: Condition.Bad, Application.Length: > 0 })
            select conditions.Key with { Applications = [.. harmed.Select(condition => condition.Application).Distinct()] })
            .ToLookup(member => member.Shared!.Key);
        return report.Problems
            .SelectMany(problem => problem.Shared is { } shared && members[shared.Key].Skip(1).Any() ? members[shared.Key] : [problem])
            .Where(problem => problem.Severity >= Severity.Warning);
    }

    /// <summary>Alerts with the same subject and cause describe one problem, and are merged later.</summary>
    /// <param name="faults">They give problems their kinds. Those of nodes, managers and updates are alerts by themselves.</param>
    public static IReadOnlyList<Alert> Of(
        IReadOnlyList<Problem> problems, IReadOnlyList<Fault> faults, IReadOnlyList<ServiceRow> services, DateTimeOffset now)
    {
        var byOwner = faults.ToLookup(fault => (fault.Kind, fault.Kind == FaultKind.QuorumAtRisk ? "" : fault.Owner), fault => fault.Name);
        var alerts = problems.Select(problem => AlertOf(problem, byOwner, now)).ToList();
        var described = alerts.Select(alert => alert.Key).ToHashSet();
        var projects = services.Where(service => service.Application.Length > 0)
            .ToLookup(service => service.Name, service => service.Application);
        var areManyDown = problems.Any(problem => problem.Cause == Cause.NodeDown && problem.Subject == Subject.Nodes);
        var others = faults.Where(fault => fault.Kind is not (FaultKind.ServiceShort or FaultKind.TaskFlaps)).Select(Alert.Of)
            .Where(alert => !described.Contains(alert.Key))
            .Select(alert => alert.Kind switch
            {
                FaultKind.UpdateStopped => alert with { Projects = [.. projects[alert.Subject]] },
                FaultKind.NodeDown when areManyDown => alert with { Severity = AlertSeverity.Critical },
                _ => alert,
            });
        return [.. alerts, .. others];
    }

    private static Alert AlertOf(Problem problem, ILookup<(FaultKind, string), string> faults, DateTimeOffset now)
    {
        var subject = problem.Subject.Name.Length > 0 ? problem.Subject.Name : "nodes";
        var summary = problem.Summary.Length <= MaxSummary ? problem.Summary : $"{problem.Summary[..MaxSummary]}…";
        var alert = new Alert(problem.Subject.Kind.Name(), subject, problem.Cause.Name, summary)
        {
            Severity = problem.Severity == Severity.Critical ? AlertSeverity.Critical : AlertSeverity.Warning,
            Projects = problem.Applications,
            Text = TextOf(problem, now),
        };
        Alert? As(FaultKind kind, string owner) =>
            faults[(kind, owner)].ToList() is [_, ..] names ? alert with { Kind = kind, Names = names, Count = names.Count } : null;

        // Each of many nodes has its own alert, which names it.
        if (problem.Cause == Cause.NodeDown && problem.Subject == Subject.Nodes)
            return alert with { Kind = FaultKind.NodeDown, Names = [], Count = 0 };
        if (problem.Cause == Cause.NodeDown)
            return alert with { Kind = FaultKind.NodeDown };
        if (problem.Cause == Cause.ManagerUnreachable)
            return As(FaultKind.QuorumAtRisk, "") ?? alert;
        return problem is { Subject.Kind: SubjectKind.Service, IsAboutData: false }
            ? As(FaultKind.TaskFlaps, subject) ?? As(FaultKind.ServiceShort, subject) ?? alert
            : alert;
    }
}
