namespace Skep.View.Health;

/// <summary>The health of a cluster or an application. Every command, page, metric and alert takes it from here.</summary>
public sealed class HealthReport
{
    /// <summary>Mistakes in specs, which make other services fail too.</summary>
    private static readonly Cause[] s_mistakes = [Cause.RouteShadowed, Cause.NameCollision, Cause.ReleaseDrift, Cause.TwoWriters];

    public HealthReport(IReadOnlyList<Condition> conditions)
    {
        Conditions = conditions;
        var causes = conditions.SelectMany(condition => condition.Causes, (condition, cause) => (Condition: condition, Cause: cause))
            .GroupBy(pair => pair.Cause, pair => pair.Condition, (IEqualityComparer<Problem>)ReferenceEqualityComparer.Instance)
            .Select(cause => cause.Key with
            {
                // A cause that only leaves an application unchecked does not harm it.
                Applications =
                [
                    .. cause.Where(condition => condition is { State: Condition.Bad, Application.Length: > 0 })
                        .Select(condition => condition.Application).Distinct(),
                ],
                Conditions = [.. cause.Select(condition => condition.Kind).Distinct()],
            });
        var problems = SharedCause.Merge(causes).ToList();
        var failing = problems.Where(problem => problem.Severity == Severity.Critical).SelectMany(problem => problem.Applications)
            .ToHashSet();
        Problems =
        [
            .. from problem in problems
               let isMistake = s_mistakes.Contains(problem.Cause)
               let isUrgent = problem.Severity == Severity.Critical || (isMistake && failing.Overlaps(problem.Applications))
               orderby isUrgent descending, isMistake descending
               select problem,
        ];
    }

    public IReadOnlyList<Condition> Conditions { get; }

    /// <summary>One for each root cause, the worst first.</summary>
    public IReadOnlyList<Problem> Problems { get; }

    /// <summary>good, unknown, warning or critical.</summary>
    public string Health => HealthOf(Conditions);

    internal static string HealthOf(IEnumerable<Condition> conditions)
    {
        var health = Condition.Good;
        foreach (var condition in conditions)
        {
            if (condition.State == Condition.Bad && condition.Causes.Any(cause => cause.Severity == Severity.Critical))
                return "critical";
            health = condition.State == Condition.Bad ? "warning" : condition.State == Condition.Unknown && health == Condition.Good ? Condition.Unknown : health;
        }
        return health;
    }
}
