using Skep.Planning.Specs;

namespace Skep.Planning.Projects;

/// <summary>A line of skep ps: a task, or a service that has none.</summary>
/// <param name="Task">Null for a service without tasks.</param>
/// <param name="State">The task's state, or completed, scheduled or stopped.</param>
public sealed record ProjectTask(Service Service, SwarmTask? Task, string State)
{
    public string Name => Task?.NameIn(Service.Spec.Name) ?? Service.Spec.Name;

    /// <summary>For a one-off container, the service that it is a copy of.</summary>
    public string ServiceName => Service.Spec.Labels?.GetValueOrDefault(OneOff.ServiceLabel) ?? Service.Spec.Name;

    /// <summary>Why the task waits or has failed, or else why the one before it has failed.</summary>
    public string Error { get; init; } = "";

    public IEnumerable<PortConfig> Ports => Task?.IsRunning() != true
        ? []
        : (Service.Endpoint.Ports ?? []).Where(port => port.PublishMode != "host")
            .Concat(Task.Status.PortStatus.Ports ?? [])
            .DistinctBy(port => (port.PublishedPort, port.Protocol));

    /// <param name="all">Whether tasks that have been replaced are listed too.</param>
    public static IReadOnlyList<ProjectTask> Of(IEnumerable<Service> services, ILookup<string, SwarmTask> tasks, bool all) =>
    [
        .. services.Where(service => !service.Spec.IsFileService())
            .OrderBy(service => service.Spec.Name, StringComparer.Ordinal)
            .SelectMany(service =>
                RowsOf(service, tasks[service.ID], all).DefaultIfEmpty(new(service, null, StateOf(service.Spec)))),
    ];

    private static IEnumerable<ProjectTask> RowsOf(Service service, IEnumerable<SwarmTask> tasks, bool all)
    {
        var real = tasks.Where(task => task.Status.Message != JobPlaceholder.Message)
            .Where(task => !task.HasEnded() || task.DesiredState != TaskState.Remove).ToList();
        var lastRun = real.Max(task => task.JobIteration?.Index);
        var slots = real
            .Where(task => all || !task.HasEnded() || task.JobIteration?.Index == lastRun)
            .OrderByDescending(task => task.CreatedAt?.ToDateTimeOffset())
            .GroupBy(ServiceProgress.SlotOf)
            .OrderBy(slot => slot.Key.Slot)
            .ThenBy(slot => slot.Key.Node, StringComparer.Ordinal);
        foreach (var slot in slots)
        {
            var newest = slot.First();
            // An ended task is the state of its slot only if it ended by itself, and the slot is still wanted.
            var isOutcome = newest.Status.State is TaskState.Complete or TaskState.Failed or TaskState.Rejected
                && service.Spec.Replicas() != 0;
            var lastFailure = slot.Skip(1).FirstOrDefault() is { } former && former.HasFailed() ? former.Status.Err : "";
            foreach (var task in slot.Where(task => all || IsActive(task) || (task == newest && isOutcome)))
            {
                var isRestarting = task == newest && !task.HasEnded() && task.Status.State != TaskState.Running;
                yield return new(service, task, task.Status.State == TaskState.Complete ? "completed" : task.Status.State.Name())
                {
                    Error = task.Status.Err.Length == 0 && isRestarting ? lastFailure : task.Status.Err,
                };
            }
        }
    }

    /// <summary>A lost node never reports the end of its tasks, so those that are no longer wanted do not count.</summary>
    private static bool IsActive(SwarmTask task) => task.IsWanted() && !task.HasEnded();

    private static string StateOf(ServiceSpec spec) =>
        spec.IsCompleted() ? "completed" : Labels.IsScheduled(spec.Labels) ? "scheduled" : "stopped";
}
