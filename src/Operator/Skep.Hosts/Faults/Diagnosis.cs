using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>The faults of hosts, each with the problems that follow from it, and the problems that remain. Pure.</summary>
public sealed record Diagnosis(IReadOnlyList<HostFault> Faults, IReadOnlyList<Problem> Others)
{
    /// <summary>What must fail on a problem's nodes to explain it. A crash or an error page is the application's own.</summary>
    private static readonly Dictionary<Cause, Effects> s_explainedBy = new()
    {
        [Cause.ManagerUnreachable] = Effects.Manager,
        [Cause.NoLeader] = Effects.Manager,
        [Cause.NodeDown] = Effects.Heartbeats,
        [Cause.EvictionsPaused] = Effects.Heartbeats,
        [Cause.DataNodeLost] = Effects.Heartbeats,
        [Cause.ControllerSilent] = Effects.Manager | Effects.Node,
        [Cause.ProxyCutOff] = Effects.Traffic,
        [Cause.PortClosed] = Effects.Traffic,
        [Cause.DiskFull] = Effects.Tasks,
        [Cause.TaskFailed] = Effects.Tasks,
        [Cause.SlowStart] = Effects.Tasks,
        [Cause.RunStuck] = Effects.Tasks,
    };

    /// <summary>Causes before symptoms.</summary>
    public IReadOnlyList<Problem> Problems => [.. Faults.Select(fault => fault.Problem), .. Others];

    /// <param name="verdict">Null if no manager answers.</param>
    public static Diagnosis Of(Overview? verdict, IReadOnlyList<HostReport> hosts)
    {
        var faults = hosts.SelectMany(host => HostFaults.Of(host, hasLeader: verdict is { IsOutdated: false })).ToList();
        var symptoms = (verdict?.Problems ?? []).ToLookup(problem => CauseOf(problem, faults));
        var shown = faults.Where(fault => !fault.NeedsSymptom || symptoms.Contains(fault) || verdict is null or { IsOutdated: true });
        return new(
            [.. shown.Select(fault => Absorb(fault, [.. symptoms[fault]])).OrderByDescending(fault => fault.Problem.Severity)],
            [.. symptoms[null].Select(problem => AddEvidence(problem, hosts, faults))]);
    }

    public Overview ApplyTo(Overview verdict) => verdict with
    {
        Health = Problems.Any(problem => problem.Severity == Severity.Critical) ? "critical" : verdict.Health,
        Problems = Problems,
        ProblemsTotal = verdict.ProblemsTotal - verdict.Problems.Count + Problems.Count,
    };

    private static Effects ExplainedBy(Problem problem) =>
        problem.Subject.Kind == SubjectKind.Link ? Effects.Traffic : s_explainedBy.GetValueOrDefault(problem.Cause);

    /// <returns>Null unless each node of the problem has a fault that explains it.</returns>
    private static HostFault? CauseOf(Problem problem, List<HostFault> faults)
    {
        var causes = problem.Nodes
            .Select(node => faults.Find(fault => fault.Report.NodeId == node && (fault.Effects & ExplainedBy(problem)) != Effects.None))
            .ToList();
        return causes.Contains(null) ? null : causes.FirstOrDefault();
    }

    /// <summary>A symptom stays visible, without its advice.</summary>
    private static HostFault Absorb(HostFault fault, List<Problem> symptoms) => fault with
    {
        Problem = fault.Problem with
        {
            Severity = symptoms.Select(symptom => symptom.Severity).Append(fault.Problem.Severity).Max(),
            Text = fault.Problem.Text + string.Concat(symptoms.Select(symptom => $"\n  As a result: {symptom.Summary}")),
            Since = symptoms.Min(symptom => symptom.Since),
            Applications = [.. symptoms.SelectMany(symptom => symptom.Applications).Distinct()],
        },
    };

    /// <summary>A host that answers is not lost, so nobody should replace it or restore its data elsewhere.</summary>
    private static Problem AddEvidence(Problem problem, IReadOnlyList<HostReport> hosts, List<HostFault> faults)
    {
        var own = hosts.Where(host => host.NodeId is not null && problem.Nodes.Contains(host.NodeId)).ToList();
        if (ExplainedBy(problem) is not (Effects.Manager or Effects.Heartbeats) || own.Count == 0)
            return problem;
        var text = problem.Text + string.Concat(own.Where(host => host.State is null)
            .Select(host => $"\n  {host.Name} does not answer over SSH either: {host.Silence.TrimEnd('.')}."));
        if (own.Count < problem.Nodes.Count || own.Exists(host => host.State is null))
            return problem with { Text = text };
        var names = string.Join(", ", own.Where(host => !faults.Exists(fault => fault.Report == host)).Select(host => host.Name));
        return problem with
        {
            Text = names.Length == 0 ? text : $"{text}\n  SSH works, and Docker runs on {names}.",
            Remedy = Remedy.Of($"unless it is just starting, check the firewalls and routes between the hosts")
                .Then($"{Run.Doctor} tests them"),
        };
    }
}
