using System.Net;
using Skep.Docker;
using Skep.Routes;

namespace Skep.Edge.Probes;

/// <param name="Node">The ID of its node.</param>
/// <param name="Address">On the controller's network.</param>
internal sealed record ProbedEdge(string Node, string Address, string NodeAddress);

/// <summary>The edges that run. The larger the cluster, the less often the managers are asked.</summary>
internal sealed class EdgeDirectory(DockerApi api, TimeProvider time)
{
    private static readonly TimeSpan s_agePerEdge = TimeSpan.FromMilliseconds(20);

    private List<ProbedEdge> _edges = [];
    private long _readAt;

    /// <summary>The ID of the controller's node, once the edges were read.</summary>
    public string OwnNode { get; private set; } = "";

    public int Count => _edges.Count;

    /// <summary>Of all nodes, by ID.</summary>
    public IReadOnlyDictionary<string, string> NodeAddresses { get; private set; } = new Dictionary<string, string>();

    public async Task<IReadOnlyList<ProbedEdge>> ReadAsync(CancellationToken cancellation)
    {
        if (_edges.Count > 0 && time.GetElapsedTime(_readAt) < s_agePerEdge * _edges.Count)
            return _edges;
        if (OwnNode.Length == 0)
            OwnNode = (await api.InfoAsync(cancellation)).Swarm.NodeID;
        if (await api.Services.FindAsync(EdgeNames.Edge, cancellation) is not { } service)
            return _edges = [];
        NodeAddresses = (await api.Nodes.ListAsync(cancellation)).ToDictionary(node => node.ID, AddressOf);
        var tasks = await api.Tasks.ListAsync(cancellation, Filter.Service(service.ID), Filter.DesiredRunning);
        var edges =
            from task in tasks
            where task.Status.State == TaskState.Running
            from attached in task.NetworksAttachments ?? []
            where attached.Network.Spec.Name.StartsWith(EdgeNames.Control, StringComparison.Ordinal)
            from address in attached.Addresses ?? []
            orderby task.NodeID
            select new ProbedEdge(task.NodeID, address.Split('/')[0], NodeAddresses.GetValueOrDefault(task.NodeID, ""));
        (_edges, _readAt) = ([.. edges.DistinctBy(edge => edge.Node)], time.GetTimestamp());
        return _edges;
    }

    /// <summary>The first one that was seen. If a node loses it, its clients and the other engines still use it.</summary>
    private string AddressOf(Types.Node node) =>
        IPAddress.TryParse(NodeAddresses.GetValueOrDefault(node.ID), out var first) && !IPAddress.IsLoopback(first) && !first.Equals(IPAddress.Any)
            ? NodeAddresses[node.ID] : node.Status.Addr;
}
