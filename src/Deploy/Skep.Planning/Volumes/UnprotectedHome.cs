using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Keeps an updated task on the node with its unprotected volumes, by a constraint that ends with the deployment.</summary>
public static class UnprotectedHome
{
    /// <param name="before">The cluster before the deployment.</param>
    /// <returns>The node's ID; null if there is no such volume, or no choice.</returns>
    internal static string? Of(ServiceStep step, ClusterFacts before, ClusterFacts cluster)
    {
        static IEnumerable<string> Volumes(ServiceSpec spec) => spec.Mounts().Where(VolumeLabels.IsUnprotected).Select(mount => mount.Source);
        if (step is { Action: ServiceAction.Create, Node: null, Wanted.Home: { } adopted } && !step.Spec.IsPerNode())
            return cluster.FindNode(adopted) is { } home && step.Spec.Fits(home) ? adopted : null;
        if (!step.IsChange || step.Node is not null || before.FindService(step.Name) is not { } present
            || !Volumes(present.Spec).Intersect(Volumes(step.Spec)).Any())
            return null;
        var last = before.Tasks[present.ID].Where(task => task.HasStarted() || task.Status.State == TaskState.Shutdown)
            .MaxBy(task => (task.IsRunning(), task.CreatedAt?.ToDateTimeOffset()));
        var fitting = cluster.Nodes
            .Where(node => node.TakesTasks() && step.Spec.Fits(node)).ToList();
        return fitting.Count > 1 && fitting.Exists(node => node.ID == last?.NodeID) ? last!.NodeID : null;
    }

    /// <summary>The volume's name on the node.</summary>
    public static string NameOf(Mount mount) => mount?.Source.Replace(VolumeLabels.Slot, "1", StringComparison.Ordinal) ?? "";

    public static ServiceSpec With(ServiceSpec spec, string node)
    {
        var copy = Without(spec, node);
        ((copy.TaskTemplate.Placement ??= new()).Constraints ??= []).Add(NodeConstraint.DeploymentHold(node));
        return copy;
    }

    public static ServiceSpec Without(ServiceSpec spec, string node)
    {
        var copy = ServiceSpecs.Copy(spec);
        copy.TaskTemplate.Placement?.Constraints?.Remove(NodeConstraint.DeploymentHold(node));
        return copy;
    }
}
