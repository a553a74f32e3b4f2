using Skep.Docker;
using Skep.Routes;

namespace Skep.View.Health;

/// <summary>Whether one reverse proxy takes requests on all its nodes, and whether its evidence is fresh.</summary>
internal sealed class ProxyConditions
{
    /// <summary>A failure that lasts no longer is a task that starts or stops.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan s_maxAge = 3 * RouteProbes.Interval;

    /// <summary>The loss of a smaller share of the edges is a problem of their nodes, and not of every application.</summary>
    private const double NotableShare = 0.1;

    /// <summary>The requests that failed when a node was lost count for so long.</summary>
    private static readonly TimeSpan s_afterLoss = TimeSpan.FromSeconds(30);

    private static readonly int[] s_ports = [80, 443];

    private readonly HealthFacts _facts;
    private readonly List<Problem> _silence = [];

    /// <param name="suffix">That of a namespace's objects; empty for the reader's own.</param>
    /// <param name="services">Its own, and those with routes.</param>
    public ProxyConditions(HealthFacts facts, string suffix, IReadOnlyList<ServiceRow> services)
    {
        (_facts, Suffix, Services) = (facts, suffix, services);
        var space = suffix.Length > 0 || facts.Namespace.Length == 0 ? suffix : $"@{facts.Namespace}";
        var start = Run.AsAdmin("skep edge up").In(space);
        if (facts.Named(EdgeNames.Edge + suffix) is not { } edge)
        {
            Causes = [new(Cause.ProxyStopped, Severity.Critical, Subject.Proxy,
                "The reverse proxy is not running, so no route answers.", start)];
            return;
        }

        Addresses = facts.ReadAddresses(suffix);
        var probes = Addresses.Probes;
        IsFresh = facts.Now - probes?.At < s_maxAge;
        var links = IsFresh ? new LinkProblems(edge, facts).Of(probes!.Links) : [];
        Overlay = links.FindAll(LinkProblems.BreaksOverlay);
        var lost = LostNodes(edge);
        var stopped = Stopped(edge, lost, space, start).ToList();
        List<Problem> own = [.. facts.Causes[edge.Id], .. links.Except(Overlay), .. stopped];
        NodeFaults = [.. links, .. lost.Select(_facts.Cluster.CauseOf).OfType<Problem>().Distinct()];
        var affected = links.SelectMany(link => link.Nodes).Union(lost.Select(node => node.Id)).ToList();
        var total = edge.Wanted + lost.Count;
        Causes =
        [
            .. facts.Causes[edge.Id].Where(cause => cause.Severity == Severity.Critical || edge.Running == 0),
            .. stopped,
            .. affected.Count >= total ? NodeFaults : [],
        ];
        IsSettling = lost.Exists(node => facts.Now - node.Since < s_afterLoss)
            || (IsFresh && probes!.Links.Any(link => facts.Now - link.Since < Grace));

        var stale = IsFresh ? null : probes?.At is { } at ? $"The proxy's controller last reported {facts.Ago(at)}."
            : $"The proxy's controller has not reported yet. An older version never reports: `{start.Line}` upgrades it.";
        Doubt = stale ?? DoubtOf(edge, affected, total, probes!);
        var proxy = Condition.Of("proxy", edge.Name, "", own, stale, $"It runs on {edge.Running} of {edge.Wanted} nodes.", probes?.At);
        _silence = probes?.At is { } last && !IsFresh ? SilenceOf(space, last, start) : [];
        Conditions =
        [
            proxy with { Causes = [.. own, .. _silence], State = _silence.Count > 0 ? Condition.Bad : proxy.State },
            .. edge.Wanted > 1 ? [Condition.Of("network", $"overlay{suffix}", "", Overlay, stale, "The sampled pairs of nodes reach each other.", probes?.At)] : (Condition[])[],
        ];
    }

    public string Suffix { get; }

    public IReadOnlyList<ServiceRow> Services { get; }

    /// <summary>Null if it does not run.</summary>
    public Addresses? Addresses { get; }

    public IReadOnlyList<Condition> Conditions { get; } = [];

    /// <summary>What makes requests to every route fail, on every node.</summary>
    public IReadOnlyList<Problem> Causes { get; }

    /// <summary>What makes requests fail on some nodes. It counts against a route only if that is seen to fail.</summary>
    public IReadOnlyList<Problem> NodeFaults { get; } = [];

    /// <summary>Those of them that also keep tasks from each other.</summary>
    public IReadOnlyList<Problem> Overlay { get; } = [];

    /// <summary>Whether a node has failed so recently that it may be why requests fail.</summary>
    public bool IsSettling { get; }

    /// <summary>Why no route is known to answer; null if that depends on the route.</summary>
    public string? Doubt { get; }

    public bool IsFresh { get; }

    public static IEnumerable<Condition> Judge(HealthFacts facts) => facts.Proxies.SelectMany(proxy => proxy.Conditions);

    /// <summary>Adds to a route's condition what only the proxy knows.</summary>
    public Condition Explain(Condition route) =>
        route is { State: Condition.Unknown, Causes: [] } ? route with { Causes = _silence } : route;

    private IEnumerable<Problem> Stopped(ServiceRow edge, List<NodeRow> lost, string space, RemedyCommand start)
    {
        if (edge.Wanted == 0 && !_facts.Causes.Contains(edge.Id) && lost.Count == 0)
        {
            yield return new(Cause.ProxyStopped, Severity.Critical, Subject.Of(edge),
                "The reverse proxy runs on no node, so no route answers.",
                $"{Run.AsAdmin("skep edge up --constraint ''").In(space)} runs it on all active nodes");
        }
        if (_facts.Now - edge.UpdatedAt >= Grace && Array.Find(s_ports, port => edge.Publishing(port) is null) is > 0 and var closed)
        {
            yield return new(Cause.ProxyPortClosed, Severity.Critical, Subject.Of(edge),
                $"The reverse proxy no longer publishes port {closed}.", start, Since: edge.UpdatedAt);
        }
    }

    /// <summary>Nobody here knows whether DNS sends clients to the nodes that fail.</summary>
    /// <param name="affected">The IDs of the nodes that are lost, or have a network fault.</param>
    /// <param name="total">How many nodes should have an edge.</param>
    private string? DoubtOf(ServiceRow edge, List<string> affected, long total, RouteProbes probes)
    {
        bool IsNotable(long nodes) => nodes > 0 && nodes >= NotableShare * total;
        var missing = Math.Max(edge.Wanted - edge.Running, _facts.Causes[edge.Id].Count());
        if (affected.Count > 0 && IsNotable(affected.Count + missing))
            return $"Requests that arrive at {ServiceProblems.Names(affected.ConvertAll(_facts.NodeName))} may fail.";
        if (IsNotable(missing))
            return _facts.Causes[edge.Id].FirstOrDefault()?.Summary ?? $"The proxy runs on {edge.Running} of {total} nodes.";
        if (IsNotable(edge.Running - probes.Edges ?? 0))
            return "The proxy has just started on a node, and is not checked there yet.";
        return IsNotable(probes.Links.Count) ? $"A connection to {_facts.NodeName(probes.Links[0].To)} has just failed." : null;
    }

    /// <summary>Clients still try the address of a node that had an edge, unless it was drained on purpose.</summary>
    private List<NodeRow> LostNodes(ServiceRow edge) =>
    [
        .. _facts.Nodes.Where(node => node.IsLost() && node.Availability != "drain"
            && _facts.TasksOnNode(node.Id)
                .Any(task => task.ServiceId == edge.Id && task.State is TaskState.Running or TaskState.Orphaned)),
    ];

    /// <summary>Nothing is wrong while the controller starts or moves.</summary>
    private List<Problem> SilenceOf(string space, DateTimeOffset last, RemedyCommand start)
    {
        var name = EdgeNames.ControlOf(space.TrimStart('@'));
        var control = _facts.Named(name);
        if (control is not null && _facts.Causes.Contains(control.Id))
            return [.. _facts.Causes[control.Id]];
        var node = control is null ? null : _facts.RunningTasks(control).Select(task => _facts.NodesById.GetValueOrDefault(task.NodeId)).FirstOrDefault();
        if (node is { Manager: ManagerRole.Unreachable } or { State: not NodeState.Ready }
            && _facts.Cluster.CauseOf(node) is { } isolation)
            return [isolation];
        if (control is { Wanted: > 0 } && !_facts.RunningTasks(control).Exists(task => _facts.Now - task.Since > s_maxAge))
            return [];
        var isStopped = control?.Wanted == 0 || (control is null && _facts.Namespace.Length == 0);
        return
        [
            new(Cause.ControllerSilent, Severity.Warning, Subject.Service(control?.Id ?? "", name),
                $"The proxy's controller {(isStopped ? "is stopped" : "does not report")}, "
                + "so routes are not checked or updated, and certificates are not renewed.",
                isStopped ? start : Remedy.Of($"{Run.Restart(name)} restarts it")
                    .Then($"If that does not help, {Run.Doctor} checks the managers' clocks"),
                last) { Nodes = node is null ? [] : [node.Id] },
        ];
    }
}
