using Skep.Docker;
using Skep.Leader.Holding;
using Skep.Wire;

namespace Skep.Leader.Scheduling;

/// <summary>
/// A task that has found no node. It may now use room that its stack holds, and exceed the limit of replicas per node
/// beside a task that is being replaced.
/// </summary>
/// <param name="DeployedAt">The same for all services that one deployment has written.</param>
/// <param name="IsStopped">Whether its service holds room too, and that has not helped although its slot is empty.</param>
internal sealed record LastResort(string? Stack, string? DeployedAt, bool IsStopped, bool IsBeingDeployed)
{
    public static LastResort Of(ClusterState state, TaskRecord task)
    {
        var service = state.Services.GetValueOrDefault(task.ServiceId);
        var annotations = service?.Spec.Annotations;
        var isStopped = service.HoldsRoom() && !state.Tasks.InSlot(task.ServiceId, task.SlotKey).Any(NodeLoads.Holds);
        var isBeingDeployed = RemovedServices.IsBeingDeployed(state, service);
        return new(annotations.Label(DockerLabels.Stack), annotations.Label(DockerLabels.Deployed), isStopped, isBeingDeployed);
    }
}
