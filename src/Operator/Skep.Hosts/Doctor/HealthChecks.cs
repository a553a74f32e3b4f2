using Skep.View.Health;

namespace Skep.Hosts.Doctor;

/// <summary>Shows the problems that skep status and the dashboard show.</summary>
internal static class HealthChecks
{
    public static IEnumerable<Finding> Find(Examination seen) =>
        from problem in seen.Overview?.Problems ?? []
        let name = problem.Subject.Name.Length > 0 ? problem.Subject.Name : "nodes"
        select new Finding(Severity.Problem, name, problem.Text, RemedyOf(problem, seen));

    /// <summary>The reader is running skep doctor already. Only cluster.yaml tells how a node becomes a manager.</summary>
    private static string RemedyOf(Problem problem, Examination seen) => problem.Cause == Cause.TwoManagers
        ? ManagerChecks.Promote(seen, 1)
        : problem.Remedy.Without(CommandKind.Doctor).Text.Replace("`", "", StringComparison.Ordinal);
}
