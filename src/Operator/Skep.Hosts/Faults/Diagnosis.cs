using Skep.View;
using Skep.View.Health;

namespace Skep.Hosts.Faults;

/// <summary>The faults of hosts, each with the problems that follow from it, and the problems that remain. Pure.</summary>
public sealed record Diagnosis(IReadOnlyList<HostFault> Faults, IReadOnlyList<Problem> Others)
{
    private const int MaxClues = 4;

    /// <summary>What must fail on a problem's nodes to explain it. A crash or an error page is the application's own.</summary>
    private static readonly Dictionary<Cause, Effects> s_explainedBy = new()
    {
        [Cause.ManagerUnreachable] = Effects.Manager,
        [Cause.NoLeader] = Effects.Manager,
        [Cause.NodeDown] = Effects.Heartbeats,
        [Cause.EvictionsPaused] = Effects.Heartbeats,
        [Cause.DataNodeLost] = Effects.Heartbeats,
        [Cause.ControllerSilent] = Effects.Manager | Effects.Node,
        [Cause.ProxyCutOff] = Effects.Overlay,
        [Cause.OverlayBlocked] = Effects.Overlay,
        [Cause.MtuTooSmall] = Effects.Overlay,
        [Cause.PacketLoss] = Effects.Overlay,
        [Cause.ProxyFrozen] = Effects.Overlay,
        [Cause.GossipBlocked] = Effects.Traffic,
        [Cause.AddressLost] = Effects.Traffic,
        [Cause.ForwardingOff] = Effects.Traffic,
        [Cause.PortBlocked] = Effects.Ports,
        [Cause.PortClosed] = Effects.Ports,
        [Cause.RegistryUnavailable] = Effects.Pulls,
        [Cause.DiskFull] = Effects.Tasks,
        [Cause.TaskFailed] = Effects.Tasks,
        [Cause.SlowStart] = Effects.Tasks,
        [Cause.RunStuck] = Effects.Tasks,
    };

    /// <summary>Causes before symptoms.</summary>
    public IReadOnlyList<Problem> Problems => [.. Faults.Select(fault => fault.Problem), .. Others];

    /// <summary>Those that no fault explains. They may be closed on purpose, so they are not among the problems.</summary>
    public IReadOnlyList<Problem> ClosedPorts { get; init; } = [];

    /// <param name="verdict">Null if no manager answers.</param>
    /// <param name="closedPorts">From <see cref="PublicPorts"/>.</param>
    public static Diagnosis Of(
        Overview? verdict, IReadOnlyList<HostReport> hosts, IReadOnlyList<Types.Service> services,
        params IReadOnlyList<Problem> closedPorts)
    {
        List<Problem> problems = [.. verdict?.Problems ?? [], .. closedPorts];
        var hasLeader = verdict is { IsOutdated: false };
        var suspects = problems.SelectMany(problem => problem.Nodes).ToHashSet();
        var peers = hosts.OrderByDescending(host => host.Host.Role == HostRole.Manager || suspects.Contains(host.NodeId ?? ""))
            .Take(HostInspection.MaxHosts).ToList();
        var containers = hosts.SelectMany(host => ContainerFaults.Of(host, services)).ToList();
        var faults = hosts.SelectMany(host => HostFaults.Of(host, peers.FindAll(peer => peer.Host != host.Host), services, hasLeader))
            .Concat(containers.Select(container => container.Fault()).OfType<HostFault>())
            .OrderBy(fault => fault.NeedsSymptom).ToList();
        var symptoms = problems.ToLookup(problem => CauseOf(problem, faults));
        // Without a leader, there are no symptoms of single nodes.
        var shown = faults.Where(fault => !fault.NeedsSymptom || symptoms.Contains(fault)
            || (!hasLeader && (fault.Effects & (Effects.Manager | Effects.Heartbeats)) != Effects.None)).ToList();
        var settings = OddSettings.Of(hosts).OrderByDescending(odd => suspects.Contains(odd.Host.NodeId ?? ""))
            .Select(odd => odd.Text).ToList();
        Problem WithClues(Problem problem) => AddClues(problem, containers.SelectMany(one => one.CluesFor(problem))
            .Concat(ChangesFor(problem, hosts)).Concat(IsNetworkSymptom(problem) ? settings : []));
        return new(
            [
                .. shown.Select(fault => Absorb(fault with { Problem = WithClues(fault.Problem) }, [.. symptoms[fault]]))
                    .OrderByDescending(fault => fault.Problem.Severity),
            ],
            [.. symptoms[null].Except(closedPorts).Select(problem => AddEvidence(WithClues(problem), hosts, shown))])
        {
            ClosedPorts = [.. symptoms[null].Intersect(closedPorts).Select(WithClues)],
        };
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
        && Faults.FirstOrDefault(fault => fault.Effects == Effects.Ports) is { } blocked
            ? application with { Health = Condition.Unknown, Reason = $"Requests that arrive at {blocked.Report.Name} may fail." }
            : application;

    private static Effects ExplainedBy(Problem problem) => s_explainedBy.GetValueOrDefault(problem.Cause);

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

    private static IEnumerable<string> ChangesFor(Problem problem, IEnumerable<HostReport> hosts) =>
        from host in hosts
        where problem.Nodes.Contains(host.NodeId) && (problem.Subject.Kind == SubjectKind.Node || ExplainedBy(problem) != Effects.None)
        let changes = host.State?.Changes
        where changes is not null
        select changes.Describe(host.Name);

    /// <summary>Whether it says that connections fail, and not why.</summary>
    private static bool IsNetworkSymptom(Problem problem) =>
        problem.Cause == Cause.HostCutOff || (ExplainedBy(problem) & (Effects.Connections | Effects.Pulls)) != Effects.None;

    /// <summary>A symptom stays visible, without its advice.</summary>
    private static HostFault Absorb(HostFault fault, List<Problem> symptoms) => fault with
    {
        Problem = fault.Problem with
        {
            Severity = symptoms.Select(symptom => symptom.Severity).Append(fault.Problem.Severity).Max(),
            Text = fault.Problem.Text + string.Concat(symptoms.Select(symptom => $"\n  As a result: {symptom.Summary}")),
            LastWords = symptoms.Select(symptom => symptom.LastWords).FirstOrDefault(lines => lines is [_, ..]),
            Since = symptoms.Min(symptom => symptom.Since),
            Applications = [.. symptoms.SelectMany(symptom => symptom.Applications).Distinct()],
        },
    };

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
            Remedy = Remedy.Of($"unless it is just starting, check the firewalls and routes between the hosts")
                .Then($"{Run.Doctor} tests them"),
        };
    }

    private static string SignsOfLife(string name, HostState state) =>
        $"\n  SSH works{(state.Engine.State == UnitState.Running ? ", and Docker runs" : "")} on {name}."
        + state.Engine.Details("Docker Engine", state.Engine.RecentError) + state.Skepd.Details("skepd", state.Skepd.RecentError);
}
