using Skep.Routes;

namespace Skep.Planning.Routing;

/// <summary>
/// Judges, poll by poll, whether a deployment has broken a route that it keeps. Only requests that began after its services
/// were ready count against it. It asks for another poll only while a route fails, or the proxy has not got its new labels.
/// </summary>
public sealed class RouteWatch
{
    /// <summary>How long the proxy may take to connect to a changed route.</summary>
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Failures that are not confirmed by then do not count.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(25);

    /// <summary>Edges may still use the addresses of former tasks for this long.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(2);

    private readonly RouteProbes _before;
    private readonly List<KeptRoute> _routes;
    private (DateTimeOffset? Written, TimeSpan Elapsed)? _lastPoll;

    /// <summary>When the services were ready, by the controller's clock.</summary>
    private DateTimeOffset? _readyAt;

    /// <param name="before">What the proxy reported before the first change.</param>
    public RouteWatch(IEnumerable<KeptRoute> routes, RouteProbes before)
    {
        _before = before;
        _routes =
        [
            .. routes.GroupBy(route => FailingRoute.MatchOf(route.Before))
                .Where(same => same.All(route => FailureOf(route.Before, before) is null && !IsUnreachable(route.Before, before)))
                .SelectMany(same => same),
        ];
    }

    /// <summary>The services whose new labels the proxy must have before their routes are judged.</summary>
    public IEnumerable<string> Relabelled => _routes.Where(route => route is { IsRelabelled: true, After.Port: > 0 })
        .Select(route => route.After.Service).Distinct();

    /// <summary>Null unless the last poll has shown a broken route.</summary>
    public (Route Route, int Status)? Broken { get; private set; }

    /// <param name="version">The highest version of the <see cref="Relabelled"/> services.</param>
    /// <param name="elapsed">Since the services were ready, when this poll began.</param>
    /// <returns>Whether the verdict is final.</returns>
    public bool Observe(RouteProbes probes, ulong version, TimeSpan elapsed)
    {
        // This report was written after the last poll, which relates the two clocks.
        if (_lastPoll is { } last && last.Written != probes.At)
            _readyAt ??= probes.At - last.Elapsed;
        _lastPoll = (probes.At, elapsed);

        var isFailing = false;
        foreach (var route in _routes.Select(route => route.After))
        {
            if (FailureOf(route, probes) is not { Evidence: > FailureEvidence.Weak } failure)
                continue;
            isFailing = true;
            // A task without a health check may yet listen before the waiting requests fail.
            var grace = failure.Status == FailingRoute.NoConnection ? FailingRoute.ConnectionWait : s_settling;
            if (failure.Evidence == FailureEvidence.Clear && failure.Since >= _readyAt + grace)
                Broken ??= (route, failure.Status);
        }
        var isUnproven = probes.Version < version || _routes.Exists(route => route.IsRelabelled && IsUnreachable(route.After, probes));
        return Broken is not null || elapsed >= (isFailing ? s_timeout : isUnproven ? ProbeTimeout : TimeSpan.Zero);
    }

    /// <summary>A node that was lost during the deployment. Any route may depend on it, so the release is not blamed.</summary>
    /// <param name="startVersion">That of the cluster's state when the deployment began.</param>
    public Node? FindLostNode(RouteProbes probes, IEnumerable<Node> nodes, ulong startVersion)
    {
        var (cutOff, known) = (CutOff(probes), CutOff(_before));
        return nodes.FirstOrDefault(node => !known.Contains(node.ID)
            && (cutOff.Contains(node.ID) || (node.Status.State == NodeState.Down && node.Version.Index > startVersion)));
    }

    private static HashSet<string> CutOff(RouteProbes probes) =>
        [.. probes.Links.Where(link => link.Cause == LinkFailure.Overlay).Select(link => link.To)];

    private static FailingRoute? FailureOf(Route route, RouteProbes probes)
    {
        var key = FailingRoute.KeyOf(route);
        return probes.Routes.FirstOrDefault(failure => failure.Key == key);
    }

    private static bool IsUnreachable(Route route, RouteProbes probes) => probes.Failures.Any(failure =>
        failure is { IsPartial: false, Nodes: [] } && (failure.Service, failure.Port) == (route.Service, route.Port));
}
