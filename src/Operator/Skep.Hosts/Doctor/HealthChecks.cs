using Skep.Hosts.Faults;
using Skep.View.Health;

namespace Skep.Hosts.Doctor;

/// <summary>Shows the problems that skep status shows.</summary>
internal static class HealthChecks
{
    public static IEnumerable<Finding> HostFaults(Examination seen) =>
        from fault in seen.Diagnose().Faults
        let isStopped = fault.Problem.Cause == Cause.EngineDown && fault.Report.State?.Engine.State == UnitState.Stopped
        select FindingOf(fault.Problem, seen) with
        {
            Repair = isStopped ? new Repair.Run(fault.Report.Host.Target, HostScript.StartEngine) : null,
        };

    public static IEnumerable<Finding> Others(Examination seen) => seen.Diagnose().Others.Select(problem => FindingOf(problem, seen))
        .Concat(seen.Diagnose().ClosedPorts.Select(port => FindingOf(port, seen) with { Severity = Severity.Advice }));

    private static Finding FindingOf(Problem problem, Examination seen) =>
        new(Severity.Problem, problem.Subject.Name.Length > 0 ? problem.Subject.Name : "nodes",
            problem.Place is { } place ? $"{problem.Text}\n  place: {place}" : problem.Text, RemedyOf(problem, seen));

    /// <summary>The reader is running skep doctor already. Only cluster.yaml tells how a node becomes a manager.</summary>
    private static string RemedyOf(Problem problem, Examination seen) => problem.Cause == Cause.TwoManagers
        ? ManagerChecks.Promote(seen, 1)
        : problem.Remedy.Without(CommandKind.Doctor).Text.Replace("`", "", StringComparison.Ordinal);
}
