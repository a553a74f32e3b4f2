namespace Skep.Docker;

/// <summary>What a <see cref="Constraint"/> can ask of a node.</summary>
public readonly record struct NodeTraits(
    string Id, string Hostname, bool IsManager = false, string? Address = null, string? Os = null, string? Architecture = null, IReadOnlyDictionary<string, string>? Labels = null, IReadOnlyDictionary<string, string>? EngineLabels = null)
{
    public static NodeTraits Of(Types.Node node) =>
        new(node.ID, node.Description.Hostname, node.Spec.IsManager(), node.Status.Addr,
            node.Description.Platform.OS, node.Description.Platform.Architecture, node.Spec.Labels, node.Description.Engine.Labels);

    /// <summary>The managers that must take tasks, since the constraints of a service fit them and no worker.</summary>
    /// <param name="services">The constraints of each service.</param>
    public static IReadOnlyList<NodeTraits> NeededManagers(IEnumerable<NodeTraits> nodes, IEnumerable<IEnumerable<string>?> services)
    {
        var byRole = nodes.ToLookup(node => node.IsManager);
        var placements = services.Select(Constraint.Of).Where(constraints => constraints.Count > 0).ToList();
        return [.. byRole[true].Where(manager => placements.Exists(constraints => Constraint.Match(constraints, manager) && !byRole[false].Any(worker => Constraint.Match(constraints, worker))))];
    }
}
