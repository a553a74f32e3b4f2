using Skep.Leader.Affinity;

namespace Skep.Leader.Packing;

/// <summary>Keeps a packed service on three nodes and in three sites, as far as there are any. That comes before packing.</summary>
internal sealed class FirstReplicas
{
    private const int Apart = 3;

    /// <summary>A service is judged by so many slots. If they mislead, it only gets more nodes than it needs.</summary>
    private const int MaxSlots = 256;

    private const int SameSite = 2;
    private const int SameNode = 1;

    private readonly Dictionary<string, int> _nodes = [];
    private readonly Dictionary<string, int> _sites = [];

    /// <summary>Each slot counts where its newest task is, so that an update leaves the replicas apart.</summary>
    public static FirstReplicas Of(ClusterState state, string serviceId)
    {
        var replicas = new FirstReplicas();
        foreach (var slot in state.Tasks.CountOf(serviceId) > 1 ? state.Tasks.BySlot(serviceId).Take(MaxSlots) : [])
        {
            var newest = slot.Count == 1 ? slot[0] : slot.MaxBy(task => (task.IsWanted, task.CreatedAt, -(int)task.State))!;
            if (newest is { IsWanted: true, IsTerminal: false } && state.Nodes.TryGetValue(newest.NodeId, out var node))
                replicas.Count(node, 1);
        }
        return replicas;
    }

    /// <summary>All nodes without the label are one site.</summary>
    public static string SiteOf(Wire.Node node) => DataSites.SiteOf(node) ?? "";

    /// <summary>How badly one more task on this node would crowd the service; 0 for not at all.</summary>
    public int CrowdingOn(Wire.Node node) => CrowdingIn(SiteOf(node)) + (IsCrowded(_nodes, node.Id) ? SameNode : 0);

    /// <summary>The least crowding that any node of these sites can have.</summary>
    public int LeastCrowdingIn(HashSet<string> sites) =>
        sites.Count > _sites.Count || _sites.Count >= Apart || !sites.All(_sites.ContainsKey) ? 0 : SameSite;

    /// <summary>The crowding that one of the tasks on this node causes.</summary>
    public int CrowdingBy(Wire.Node node) => CrowdingAfterMove(node, node);

    public int CrowdingAfterMove(Wire.Node from, Wire.Node to)
    {
        Count(from, -1);
        var crowding = CrowdingOn(to);
        Count(from, 1);
        return crowding;
    }

    /// <summary>Counts a task on a node, or takes it away.</summary>
    /// <returns>Whether the crowding of nodes may have changed.</returns>
    public bool Count(Wire.Node node, int sign) => Count(_nodes, node.Id, sign) | Count(_sites, SiteOf(node), sign);

    private int CrowdingIn(string site) => IsCrowded(_sites, site) ? SameSite : 0;

    private static bool IsCrowded(Dictionary<string, int> places, string place) => places.Count < Apart && places.ContainsKey(place);

    private static bool Count(Dictionary<string, int> places, string place, int sign)
    {
        var before = places.Count;
        if ((places[place] = places.GetValueOrDefault(place) + sign) == 0)
            places.Remove(place);
        return places.Count != before && Math.Min(before, places.Count) < Apart;
    }
}
