namespace Skep.Leader.Scheduling;

/// <summary>The role of a node for placement. The engine beside a manager joined as a worker, but its host is a manager.</summary>
public static class NodeRoles
{
    /// <summary>skep adopt and skep return-to-stock give it to the hosts of managers that are workers for some minutes, and are managers again afterwards.</summary>
    public const string ExchangeLabel = "skep.exchange";

    public static Wire.NodeRole Of(ClusterState state, Wire.Node node)
    {
        if (IsBeingExchanged(node))
            return Wire.NodeRole.Manager;
        // Managers are few (3, 5, 7); an index would cost more than it saves.
        foreach (var manager in state.Managers.Values.Where(manager => manager.IsMember))
        {
            if (manager.NodeId == node.Id)
                return Wire.NodeRole.Manager;
        }
        return node.Role;
    }

    public static bool IsBeingExchanged(Wire.Node node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node.Spec?.Annotations?.Labels.ContainsKey(ExchangeLabel) == true;
    }
}
