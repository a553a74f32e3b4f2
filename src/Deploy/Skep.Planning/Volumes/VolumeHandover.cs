using Skep.Planning.Specs;

namespace Skep.Planning.Volumes;

/// <summary>Decides whether a service may start, or a former task still has its volume, host folder or device.</summary>
public static class VolumeHandover
{
    public static bool IsNeeded(ServiceStep step) => SourcesOf(step).Any();

    /// <param name="services">The project's, as they are now.</param>
    /// <param name="tasks">The project's, with those of removed services.</param>
    /// <returns>Null if the step may be applied.</returns>
    public static string? BusySource(
        ServiceStep step, IReadOnlyList<Service> services, IEnumerable<SwarmTask> tasks, ClusterFacts cluster)
    {
        // The tasks of a lost node never end. The managers replace them regardless, as for any service.
        bool IsNearby(SwarmTask task) =>
            (step.Node is not { } node || task.NodeID == node.Id) && cluster.FindNode(task.NodeID)?.Status.State == NodeState.Ready;
        IEnumerable<string> GivenUpBy(SwarmTask task)
        {
            var service = services.FirstOrDefault(service => service.ID == task.ServiceID);
            if (service is null || service.ID != step.Present?.ID)
                return task.Spec.HeldSources().Except(service?.Spec.TaskTemplate.HeldSources() ?? []);
            // An update waits for the task that it replaces, but a new replica does not wait for one that was scaled away.
            return task.IsWanted() ? [] : task.Spec.HeldSources();
        }
        return tasks.Where(task => !task.HasEnded() && IsNearby(task)).SelectMany(GivenUpBy)
            .Intersect(SourcesOf(step)).FirstOrDefault();
    }

    private static IEnumerable<string> SourcesOf(ServiceStep step)
    {
        var startsTasks = step.RestartsTasks || step.Spec.Replicas() > step.Present?.Spec.Replicas();
        var task = step.Spec.TaskTemplate;
        return startsTasks ? task.WrittenSources().Intersect(step.Wanted.Data).Concat(task.Devices()) : [];
    }
}
