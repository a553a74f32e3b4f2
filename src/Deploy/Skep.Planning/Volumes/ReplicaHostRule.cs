namespace Skep.Planning.Volumes;

/// <summary>Which nodes a command may propose for a copy of a replicated volume. The leader checks the choice again.</summary>
public static class ReplicaHostRule
{
    /// <param name="constraints">Those of the volume's services.</param>
    /// <returns>Null if the node can have a copy. Otherwise the reason, which follows the node's name in a sentence.</returns>
    public static string? ObstacleOn(Node node, Node? owner, IEnumerable<string> constraints) =>
        !ReplicaLabels.IsHost(node.Spec.Labels) || DockerLabels.NamespaceOf(node) is not null
            ? $"needs '{ReplicaLabels.FileKey}: true' in cluster.yaml"
        : SiteOf(node) != SiteOf(owner) ? "is not in the owner's site"
        : !node.TakesTasks() ? ReplicationStatus.Describe(StandbyObstacle.NotActive)
        : !Constraint.Match(Constraint.Of(constraints), NodeTraits.Of(node)) ? ReplicationStatus.Describe(StandbyObstacle.Constraints)
        : null;

    private static string? SiteOf(Node? node) => node?.Spec.Labels?.GetValueOrDefault(AffinityRule.SiteLabel);
}
