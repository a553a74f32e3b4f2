namespace Skep.Api.Swarm;

/// <summary>Counts a service's running tasks for the REPLICAS column of docker service ls. The state already has the counts.</summary>
internal static class ServiceStatuses
{
    public static Types.ServiceStatus Of(ClusterState state, Wire.Service service)
    {
        var counts = state.Tasks.CountsOf(service.Id);
        var mode = service.Spec.ModeCase;
        var isJob = mode is Wire.ServiceSpec.ModeOneofCase.ReplicatedJob or Wire.ServiceSpec.ModeOneofCase.GlobalJob;
        return new Types.ServiceStatus
        {
            // What was last heard of tasks on a node that is down is that they run.
            RunningTasks = (ulong)counts.Serving,
            CompletedTasks = isJob ? (ulong)CompletedOf(state, service, counts) : 0,
            DesiredTasks = mode switch
            {
                Wire.ServiceSpec.ModeOneofCase.Replicated => service.Spec.Replicated.Replicas,
                Wire.ServiceSpec.ModeOneofCase.ReplicatedJob => service.Spec.ReplicatedJob.MaxConcurrent,
                Wire.ServiceSpec.ModeOneofCase.Global or Wire.ServiceSpec.ModeOneofCase.GlobalJob => (ulong)(counts.WantedRunning + counts.WantedComplete),
                _ => 0,
            },
        };
    }

    /// <summary>The completed tasks of a job's last execution. Those of earlier ones are kept as history for a while.</summary>
    private static int CompletedOf(ClusterState state, Wire.Service service, TaskCounts counts)
    {
        var iteration = service.JobStatus?.JobIteration?.Index ?? 0;
        return iteration > 0 ? state.Tasks.OfService(service.Id).Count(task => task.IsDone && task.Spec.JobIteration == iteration) : counts.Complete;
    }
}
