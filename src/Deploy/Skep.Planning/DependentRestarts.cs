using Skep.Planning.Specs;

namespace Skep.Planning;

/// <summary>Restarts a service when a dependency with restart: true gets new tasks. As in Compose, that is not passed on.</summary>
internal static class DependentRestarts
{
    public static List<ServiceStep> Add(List<ServiceStep> steps)
    {
        // An interrupted deployment may have updated the dependency, and not reached its dependents.
        var restarted = steps.FindAll(
            step => step is { Present: not null, RestartsTasks: true } or { IsUnfinished: true, IsReleased: false });
        return steps.ConvertAll(step =>
            KeepsItsTasks(step) && restarted.Find(other => step.Wanted.RestartsWith.Contains(other.Wanted.Key)) is { } dependency
                ? step with
                {
                    Action = step.IsChange ? step.Action : ServiceAction.Retry,
                    RestartsTasks = true,
                    RestartedBy = dependency.Name,
                    // A failure after the restart is this release's.
                    IsReleased = false,
                }
                : step);
    }

    private static bool KeepsItsTasks(ServiceStep step) =>
        step is { RestartsTasks: false, IsStranded: false, Wanted: { IsJob: false, IsScheduled: false } } && step.Spec.Replicas() != 0;
}
