namespace Skep.Leader.Scheduling;

/// <summary>Constraints, for the services and nodes of the state.</summary>
internal static class Eligibility
{
    public static IReadOnlyList<Constraint> ConstraintsOf(Wire.Service service) => Constraint.Of(service.Spec.Task?.Placement?.Constraints);

    /// <param name="role">See <see cref="NodeRoles"/>.</param>
    public static bool Match(IReadOnlyList<Constraint> constraints, Wire.Node node, Wire.NodeRole role) => constraints.Count == 0 || Constraint.Match(constraints,
        new(node.Id, node.Description?.Hostname ?? "", role == Wire.NodeRole.Manager, node.Status?.Addr, node.Description?.Platform?.Os, node.Description?.Platform?.Architecture, node.Spec?.Annotations?.Labels, node.Description?.Engine?.Labels));
}
