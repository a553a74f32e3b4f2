namespace Skep.Api.Swarm;

/// <summary>The nodes that host managers, and the managers' status.</summary>
internal sealed class ManagerStatuses
{
    private readonly Dictionary<string, Types.ManagerStatus?> _byNode = [];

    public ManagerStatuses(ClusterState state, SwarmStatus status)
    {
        foreach (var manager in state.Managers.Values.Where(manager => manager.IsMember))
        {
            // A manager that still catches up has no vote, and no status is shown for it.
            _byNode[manager.HostNodeId] = manager.IsVoter ? StatusOf(manager, status) : null;
            if (!manager.IsVoter)
                continue;
            if (IsReachable(manager, status))
                Reachable++;
            else
                Unreachable++;
        }
    }

    public int Reachable { get; }

    public int Unreachable { get; }

    /// <summary>Whether docker shows the node as a manager.</summary>
    public bool IsManager(string nodeId) => _byNode.ContainsKey(nodeId);

    /// <summary>Returns the status of the node's manager; null when there is none or it still joins.</summary>
    public Types.ManagerStatus? Of(string nodeId) => _byNode.GetValueOrDefault(nodeId);

    private static Types.ManagerStatus StatusOf(State.Manager manager, SwarmStatus status) => new()
    {
        Leader = manager.Id == status.LeaderId,
        Reachability = IsReachable(manager, status) ? "reachable" : "unreachable",
        Addr = manager.Addr,
    };

    private static bool IsReachable(State.Manager manager, SwarmStatus status) => !manager.Unreachable || manager.Id == status.LeaderId;
}
