using Skep.Routes;

namespace Skep.Edge.Probes;

/// <summary>Chooses the pairs of nodes that are checked in a round, and remembers those that fail.</summary>
internal sealed class LinkResults
{
    /// <summary>In a round, and as many again that are failing.</summary>
    public const int MaxEdges = 64;

    /// <summary>Each edge checks so many others in turn, so the cost is linear.</summary>
    private const int Peers = 2;

    /// <summary>Packet loss takes so many lost probes, in two of a pair's last three reports.</summary>
    private const int MinLost = 4;

    private readonly Dictionary<string, LinkFailure> _fromController = [];
    private readonly Dictionary<string, LinkFailure> _fromEdge = [];
    private readonly Dictionary<string, int> _turns = [];
    private readonly HashSet<(string From, string To, int Port)> _wasOpen = [];
    private readonly HashSet<(string To, int Port)> _wasOpenToAny = [];
    private readonly HashSet<(string From, int Port)> _hasReached = [];

    /// <summary>The lost probes of an edge's last reports, the newest first, as long as there are any.</summary>
    private readonly Dictionary<string, (string Peer, int[] Counts)> _losses = [];
    private int _next;

    public IEnumerable<LinkFailure> Failures => _fromController.Values.Concat(_fromEdge.Values).DistinctBy(link => (link.From, link.To));

    /// <summary>The edges to ask now, each with the peer that it connects to. A failing pair is checked until it works.</summary>
    public List<(ProbedEdge Edge, ProbedEdge Peer)> Choose(IReadOnlyList<ProbedEdge> edges)
    {
        var places = edges.Index().ToDictionary(edge => edge.Item.Node, edge => edge.Index);
        Forget(places);
        var failing = _fromController.Keys.Concat(_fromEdge.Keys).Concat(_losses.Keys).Distinct().Take(MaxEdges).Select(node => places[node]);
        var due = Enumerable.Range(_next, Math.Min(MaxEdges, edges.Count)).Select(place => place % edges.Count);
        _next = edges.Count == 0 ? 0 : (_next + MaxEdges) % edges.Count;
        return [.. failing.Union(due).Select(place => (edges[place], edges[PeerOf(place)]))];

        int PeerOf(int place)
        {
            var node = edges[place].Node;
            var turn = _turns[node] = (_turns.GetValueOrDefault(node) + 1) % Math.Clamp(edges.Count - 1, 1, Peers);
            var suspect = _fromEdge.GetValueOrDefault(node)?.To ?? _losses.GetValueOrDefault(node).Peer;
            return suspect is null ? (place + 1 + turn) % edges.Count : places[suspect];
        }
    }

    /// <summary>Those that reach their peers, if any do. The others would find every port closed.</summary>
    public List<ProbedEdge> SoundOf(List<ProbedEdge> edges) => edges.FindAll(edge => !_fromEdge.ContainsKey(edge.Node)) is [_, ..] sound ? sound : edges;

    /// <param name="cause">Null if the edge has answered with the present routes.</param>
    public void NoteEdge(string controller, string edge, string? cause, DateTimeOffset now) =>
        Note(_fromController, edge, cause is null ? null : new(controller, edge, cause, now));

    /// <param name="report">Null if the edge has sent none.</param>
    public void NotePeer(string edge, string peer, EdgeReport? report, DateTimeOffset now)
    {
        foreach (var port in report?.OpenPorts ?? [])
        {
            _wasOpen.Add((edge, peer, port));
            _wasOpenToAny.Add((peer, port));
            _hasReached.Add((edge, port));
        }
        var isLossy = NoteLosses(edge, peer, report?.LostProbes ?? 0);
        var closed = EdgeReport.Ports.Except(report?.OpenPorts ?? []).Where(port => ShouldBeOpen(edge, peer, port));
        var reachesNoPort = report?.OpenPorts.Count == 0 && EdgeReport.Ports.All(port => _wasOpenToAny.Contains((peer, port)));
        var cause = report is null ? null
            : !report.ReachesPeer ? reachesNoPort ? LinkFailure.Hosts : LinkFailure.Overlay
            : isLossy ? LinkFailure.Loss
            : report.LosesLargePackets ? LinkFailure.Mtu
            : reachesNoPort ? LinkFailure.Outbound
            : closed.Select(port => port.ToString(CultureInfo.InvariantCulture)).FirstOrDefault();
        Note(_fromEdge, edge, cause is null ? null : new(edge, peer, cause, now));
    }

    /// <summary>
    /// All nodes need the gossip port. But a firewall may keep them from each other's other ports on purpose, so those fail
    /// only if they close, or if one node is the exception.
    /// </summary>
    private bool ShouldBeOpen(string edge, string peer, int port) => port == EdgeReport.GossipPort ? _wasOpenToAny.Contains((peer, port))
        : _wasOpen.Contains((edge, peer, port)) || (_hasReached.Contains((edge, port)) && !_wasOpenToAny.Contains((peer, port)));

    /// <returns>Whether the pair keeps losing packets.</returns>
    private bool NoteLosses(string edge, string peer, int lost)
    {
        int[] counts = [lost, .. _losses.Remove(edge, out var last) && last.Peer == peer ? last.Counts.Take(2) : []];
        if (counts.Sum() > 0)
            _losses[edge] = (peer, counts);
        return counts.Count(count => count > 0) > 1 && counts.Sum() >= MinLost;
    }

    private static void Note(Dictionary<string, LinkFailure> failures, string edge, LinkFailure? failure)
    {
        if (failure is null)
            failures.Remove(edge);
        else if (failures.GetValueOrDefault(edge) is { } last && IsOverlay(last) && IsOverlay(failure))
            failures[edge] = failure with { Since = last.Since };
        else if (failures.GetValueOrDefault(edge)?.Cause != failure.Cause)
            failures[edge] = failure;

        // On a bad link, these alternate.
        static bool IsOverlay(LinkFailure link) =>
            link.Cause is LinkFailure.Hosts or LinkFailure.Overlay or LinkFailure.Loss or LinkFailure.Mtu or LinkFailure.Silent;
    }

    private void Forget(Dictionary<string, int> running)
    {
        foreach (var failures in (Dictionary<string, LinkFailure>[])[_fromController, _fromEdge])
        {
            foreach (var (edge, _) in failures.Where(failure => !running.ContainsKey(failure.Key) || !running.ContainsKey(failure.Value.To)))
                failures.Remove(edge);
        }
        foreach (var gone in _turns.Keys.Where(node => !running.ContainsKey(node)))
            _turns.Remove(gone);
        _wasOpen.RemoveWhere(open => !running.ContainsKey(open.From) || !running.ContainsKey(open.To));
        _wasOpenToAny.RemoveWhere(open => !running.ContainsKey(open.To));
        _hasReached.RemoveWhere(open => !running.ContainsKey(open.From));
        foreach (var (edge, _) in _losses.Where(loss => !running.ContainsKey(loss.Key) || !running.ContainsKey(loss.Value.Peer)))
            _losses.Remove(edge);
    }
}
