using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>The faults of hosts, each with the problems that follow from it, and the problems that remain. Pure.</summary>
public sealed record Diagnosis(IReadOnlyList<HostFault> Faults, IReadOnlyList<Problem> Others)
{
    private const int MaxClues = 4;

    private static readonly TimeSpan s_recently = TimeSpan.FromMinutes(5);

    /// <summary>Causes before symptoms.</summary>
    public IReadOnlyList<Problem> Problems => [.. Faults.Select(fault => fault.Problem), .. Others];

    /// <summary>Those that no fault explains. They may be closed on purpose, so they are not among the problems.</summary>
    public IReadOnlyList<Problem> ClosedPorts { get; init; } = [];

    /// <param name="verdict">Null if no manager answers.</param>
    /// <param name="closedPorts">From <see cref="PublicPorts"/>.</param>
    /// <param name="healthy">Null if no such state is known.</param>
    public static Diagnosis Of(
        Overview? verdict, IReadOnlyList<HostReport> hosts, IReadOnlyList<Types.Service> services,
        IReadOnlyList<Problem>? closedPorts = null, HealthyState? healthy = null)
    {
        var (calls, differences) = (new Calls(hosts, services, healthy), new Differences(hosts, services, healthy));
        List<Problem> problems = [.. closedPorts ?? [], .. (verdict?.Problems ?? []).Select(calls.Locate)];
        var hasLeader = verdict is { IsOutdated: false };
        var containers = hosts.SelectMany(host => ContainerFaults.Of(host, services)).ToList();
        var faults = hosts.SelectMany(host => HostFaults.Of(host, [.. hosts.Where(peer => peer.Host != host.Host)], hasLeader))
            .Concat(containers.Select(container => container.Fault()).OfType<HostFault>())
            .OrderBy(fault => fault.NeedsSymptom).ToList();
        var suspects = differences.Suspects(calls.ServicesOf).ToList();
        HostFault? FaultOf(Problem problem) => CauseOf(problem, faults) ?? suspects.Find(fault => CauseOf(problem, [fault]) is not null);
        // The link comes first on the path, so its fault also explains what differs in that host's containers.
        var cutOff = problems.Where(problem => problem.Place?.Step == PathStep.Link).Select(FaultOf).OfType<HostFault>().ToList();
        var symptoms = problems.ToLookup(problem => FaultOf(problem) is var fault && suspects.Contains(fault!)
            ? cutOff.Find(other => other.Report == fault!.Report) ?? fault
            : fault);
        // Without a leader, there are no symptoms of single nodes.
        var shown = faults.Where(fault => !fault.NeedsSymptom || symptoms.Contains(fault)
            || (!hasLeader && (fault.Effects & (Effects.Manager | Effects.Heartbeats)) != Effects.None))
            .Concat(suspects.Where(symptoms.Contains)).ToList();
        Problem WithClues(Problem problem) => AddClues(problem, containers.SelectMany(one => one.CluesFor(problem))
            .Concat(differences.CluesFor(problem, calls.ServicesOf(problem), verdict?.Time ?? default))
            .Concat(ChangesFor(problem, hosts, verdict?.Time)));
        var unsure = symptoms[null].Intersect(closedPorts ?? []).Where(port => port.Cause == Cause.PortBlocked).ToList();
        var explained = shown.Select(fault => Absorb(fault, [.. symptoms[fault]]))
            .Select(fault => fault with { Problem = WithClues(fault.Problem) }).OrderByDescending(fault => fault.Problem.Severity);
        return new([.. explained],
            [.. symptoms[null].Except(unsure).Select(problem => AddEvidence(WithClues(problem), hosts, shown))])
        {
            ClosedPorts = [.. unsure.Select(WithClues)],
        };
    }

    /// <returns>The entry that stands for a problem of the managers; that problem itself if there is none.</returns>
    public Problem Refine(Problem problem)
    {
        bool IsSame(Problem other) => problem.Place is not null && (other.Cause, other.Subject) == (problem.Cause, problem.Subject);
        return Faults.FirstOrDefault(fault => fault.Symptoms.Any(IsSame))?.Problem ?? Others.FirstOrDefault(IsSame) ?? problem;
    }

    public Overview ApplyTo(Overview verdict) => verdict with
    {
        Health = Problems.Any(problem => problem.Severity == Severity.Critical) ? "critical" : verdict.Health,
        Problems = Problems,
        ProblemsTotal = verdict.ProblemsTotal - verdict.Problems.Count + Problems.Count,
        Applications = verdict.Applications is { } page ? page with { Rows = [.. page.Rows.Select(Doubt)] } : null,
    };

    /// <summary>The managers may not know that a host's ports fail.</summary>
    private ApplicationRow Doubt(ApplicationRow application) => application is { Health: Condition.Good, Urls: [_, ..] }
        && Problems.Where(problem => problem is { Place.Step: PathStep.PublicPort or PathStep.Dns, Applications: [] })
            .Concat(Faults.Where(fault => fault.Effects == Effects.Ports).Select(fault => fault.Problem))
            .FirstOrDefault() is { Place: { } blocked }
            ? application with { Health = Condition.Unknown, Reason = $"Requests that arrive at {blocked.Name} may fail." }
            : application;

    private static Effects ExplainedBy(Problem problem) => (Effects)(problem.Place?.Step ?? PathStep.None);

    /// <summary>A problem of several nodes is explained only if each of them has a fault.</summary>
    private static HostFault? CauseOf(Problem problem, List<HostFault> faults)
    {
        HostFault? FaultOf(string? node) => node is null ? null : faults.Find(fault => fault.Affects(node, ExplainedBy(problem)));
        var causes = problem.Nodes.Select(FaultOf).ToList();
        return (causes.Contains(null) ? null : causes.FirstOrDefault())
            ?? faults.Find(fault => fault.Explains(problem))
            ?? FaultOf(problem.Peer);
    }

    private static Problem AddClues(Problem problem, IEnumerable<string> clues) =>
        problem with { Text = string.Join("\n  ", clues.Distinct().Take(MaxClues).Prepend(problem.Text)) };

    private static IEnumerable<string> ChangesFor(Problem problem, IEnumerable<HostReport> hosts, DateTimeOffset? now) =>
        from host in hosts
        where problem.Nodes.Contains(host.NodeId) && problem.Place?.Step is not (PathStep.Task or PathStep.Dependency)
        let changes = host.State?.Changes
        where changes is not null && !(now - changes.Age < problem.Since - s_recently)
        select changes.Describe(host.Name);

    /// <summary>Whether it says that connections fail, and not why.</summary>
    private static bool IsNetworkSymptom(Problem problem) =>
        (ExplainedBy(problem) & (Effects.Connections | Effects.Pulls)) != Effects.None;

    /// <summary>A symptom stays visible, without its advice.</summary>
    private static HostFault Absorb(HostFault fault, List<Problem> symptoms) => fault with
    {
        Symptoms = symptoms,
        Problem = fault.Problem with
        {
            Severity = symptoms.Select(symptom => symptom.Severity).Append(fault.Problem.Severity).Max(),
            Text = fault.Problem.Text + string.Concat(symptoms.Select(symptom => $"\n  As a result: {symptom.Summary}")),
            LastWords = symptoms.Select(symptom => symptom.LastWords).FirstOrDefault(lines => lines is [_, ..]),
            Place = fault.Problem.Place ?? new(symptoms.Min(symptom => StepOf(symptom.Place)), fault.Report.Name),
            Since = symptoms.Min(symptom => symptom.Since),
            Applications = [.. symptoms.SelectMany(symptom => symptom.Applications).Distinct()],
        },
    };

    /// <summary>A network setting makes managers or calls fail on the way between hosts.</summary>
    private static PathStep StepOf(Place? symptom) => symptom?.Step is { } step and < PathStep.Task ? step : PathStep.Link;

    /// <summary>A host that answers is not lost, so nobody should replace it or restore its data elsewhere.</summary>
    private static Problem AddEvidence(Problem problem, IReadOnlyList<HostReport> hosts, List<HostFault> faults)
    {
        var own = hosts.Where(host => host.NodeId is not null && problem.Nodes.Contains(host.NodeId)).ToList();
        if (own.Count == 0)
            return problem;
        var text = problem.Text + string.Concat(own.Where(host => host.State is null)
            .Select(host => $"\n  {host.Name} does not answer over SSH either: {host.Silence.TrimEnd('.')}."));
        if (ExplainedBy(problem) is not (Effects.Manager or Effects.Heartbeats))
        {
            return !IsNetworkSymptom(problem) || own.Exists(host => host.State is not null) ? problem : problem with
            {
                Text = text,
                Remedy = Remedy.Of($"check the host's connection and load first, such as for a bandwidth limit")
                    .Then($"Otherwise {problem.Remedy}"),
            };
        }
        if (own.Count < problem.Nodes.Count || own.Exists(host => host.State is null))
            return problem with { Text = text };
        var unexplained = own.Where(host => !faults.Exists(fault => fault.Report == host));
        return problem with
        {
            Text = text + string.Concat(unexplained.Select(host => SignsOfLife(host.Name, host.State!))),
            Place = new(PathStep.Link, string.Join(", ", own.Select(host => host.Name))),
            Remedy = Remedy.Of($"unless it is just starting, check the firewalls and routes between the hosts")
                .Then($"{Run.Doctor} tests them"),
        };
    }

    private static string SignsOfLife(string name, HostState state) =>
        $"\n  SSH works{(state.Engine.State == UnitState.Running ? ", and Docker runs" : "")} on {name}."
        + state.Engine.Details("Docker Engine", "") + state.Skepd.Details("skepd", "");
}
