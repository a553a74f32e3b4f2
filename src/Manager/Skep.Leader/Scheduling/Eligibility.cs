namespace Skep.Leader.Scheduling;

/// <summary>Constraints, for the services and nodes of the state.</summary>
public static class Eligibility
{
    public static IReadOnlyList<Constraint> ConstraintsOf(Wire.Service service) => Constraint.Of(service.Spec.Task?.Placement?.Constraints);

    /// <summary>The nodes that a service's namespace and constraints allow.</summary>
    public static IEnumerable<Wire.Node> NodesOf(ClusterState state, Wire.ServiceSpec spec)
    {
        var (owner, constraints) = (state.NodeOwnerFor(spec.Annotations), Constraint.Of(spec.Task?.Placement?.Constraints));
        return state.Nodes.Values
            .Where(node => (owner is null || node.Owner == owner) && Match(constraints, node, NodeRoles.Of(state, node)));
    }

    /// <param name="role">See <see cref="NodeRoles"/>.</param>
    public static bool Match(IReadOnlyList<Constraint> constraints, Wire.Node node, Wire.NodeRole role) =>
        constraints.Count == 0 ? node.IsTrusted() : Constraint.Match(constraints, TraitsOf(node, role));

    internal static Docker.NodeTraits TraitsOf(Wire.Node node, Wire.NodeRole role) => new(
        node.Id, node.Description?.Hostname ?? "", role == Wire.NodeRole.Manager, node.Status?.Addr, node.Description?.Platform?.Os,
        node.Description?.Platform?.Architecture, node.Spec?.Annotations?.Labels, node.Description?.Engine?.Labels);
}
