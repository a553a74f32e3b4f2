using Skep.Client.View;
using Skep.Docker;
using Skep.Planning;
using Skep.Planning.Specs;
using Skep.View.Health;

namespace Skep.Stacks.Engine;

/// <summary>A service has not become ready.</summary>
internal sealed class ServiceFailedException(ServiceStep step, string message) : CommandException(message)
{
    public ServiceStep Step => step;

    /// <summary>Whether a new task has started and then exited, as opposed to one that could not start.</summary>
    public bool HasCrashed { get; init; }
}

/// <summary>Explains why a service has not become ready, with its health check, its log and the next command.</summary>
/// <param name="starting">The other new services that have no healthy task yet.</param>
internal sealed class ServiceFailure(
    DeployContext context, DeployPlan plan, ClusterFacts cluster, ServiceStep step, ServiceProgress progress, List<string> starting)
{
    private const string CleanExits = "its tasks exit with code 0, "
        + "which often means that a failed health check stopped them. Try the check's command in the container";

    private const string NotHealthy = "its health check has not passed. Fix the check, or raise --timeout if the start is only slow";

    private const string NeedsStopFirst = "\nThe new task waits for what the old one holds. "
        + "To stop the old one first, set 'order: stop-first' under deploy.update_config.";

    /// <param name="when">Empty unless it has timed out.</param>
    public async Task<ServiceFailedException> ExplainAsync(
        Types.Service service, IEnumerable<Types.Task> tasks, string when, CancellationToken cancellation)
    {
        var what = $"{step.Name} did not {(step.Wanted.IsJob ? "complete" : "become ready")}{when}";
        if (progress.HasGivenUp && LostTasks.OfJob(service, tasks, cluster) is { } lost)
            return new(step, $"{what}: {lost}. Its restart policy allows no other attempt: check its effects, then deploy again");
        if (when.Length > 0 && progress.Failed.Count == 0
            && tasks.FirstOrDefault(task => task.IsWanted() && task.Status.State == TaskState.Starting) is { } unhealthy)
        {
            var names = starting.Count == 0 ? ""
                : $". A service's name resolves only once it is healthy, so the check cannot reach {string.Join(", ", starting)}";
            return new(step, $"{what}: {NotHealthy}{names}") { Details = await DetailsAsync(unhealthy, []) };
        }
        // The failures of earlier versions would explain nothing.
        if (when.Length > 0 && progress.Failed.Count == 0
            && !tasks.Any(task => task.IsWanted() && task.Status.State is TaskState.New or TaskState.Pending))
            return new(step, $"{what}: {progress.Describe(step.Wanted.IsJob)}");

        var hasCleanExits = progress.Failed.Any(task => task.Status.State == TaskState.Complete);
        if (hasCleanExits && !progress.Failed.Any(task => task.HasFailed()))
            return new(step, $"{what}: {CleanExits}") { Details = await DetailsAsync(progress.Failed[0], []) };

        var reasons = await ReasonsAsync(service, tasks, cancellation);
        var error = tasks.OrderByDescending(task => task.CreatedAt?.ToDateTimeOffset())
            .Select(task => task.Status.Err).FirstOrDefault(text => text.Length > 0);
        // Most remedies are to roll back, which happens now anyway.
        var remedies = reasons.Where(reason => reason.Cause == Cause.RegistryUnavailable || reason.Cause == Cause.NoHostAccess
                || (plan.Release.IsAddon && reason.Cause == Cause.MountNotShared))
            .Select(reason => $"To fix it: {reason.Remedy}.").Distinct();
        if (reasons.Exists(reason => reason.Remedy.Commands.Contains(Run.StopFirst)))
            remedies = remedies.Append(NeedsStopFirst);
        var why = reasons.Count > 0 ? string.Join(' ', reasons.Select(reason => reason.Text).Concat(remedies))
            : error ?? $"its tasks stop without an error, perhaps because a health check fails. See: docker service ps {step.Name}";
        // Engines before 29.7 do not say why a pull has failed. The registry has told the manager more.
        if (TaskErrors.LacksImage(error ?? "") && !NodeTrust.OptsIn(step.Spec.Constraints())
            && cluster.Images.GetValueOrDefault(ServiceSpecs.WithoutDigest(step.Spec.Image())) is { Digest: null } answer)
        {
            var registry = View.ImageName.RegistryOf(step.Spec.Image());
            why = registry == BuiltInRegistry.Address
                ? $"the built-in registry cannot provide {step.Spec.Image()}: {answer.Error}. See: skep image ls"
                : $"{why.TrimEnd('.')}. Looking up the image in its registry failed: {answer.Error}. If it is private, "
                    + $"run 'docker login {registry}' and deploy again";
        }
        // One task that an engine failed to start must not hide why the others ended.
        if (hasCleanExits)
            why = $"{CleanExits}. Also: {why}";
        return new(step, $"{what}: {why}")
        {
            Details = await DetailsAsync(
                tasks.FirstOrDefault(task => reasons.Exists(reason => reason.LogOf == task.ID)),
                [.. reasons.SelectMany(reason => reason.LastWords ?? [])]),
            HasCrashed = tasks.ExceptBy(cluster.Tasks[service.ID].Select(task => task.ID), task => task.ID)
                .Any(task => task.HasFailed() && task.Error() == TaskError.NonZeroExit),
        };
    }

    /// <param name="excerpt">What the managers have kept of the logs, for a container that is gone.</param>
    private async Task<IReadOnlyList<string>> DetailsAsync(Types.Task? task, IReadOnlyList<string> excerpt)
    {
        if (task is null)
            return excerpt;
        var log = await TaskLog.TailAsync(context, task.ID);
        var check = !task.HasFailed() || TaskErrors.Parse(task.Status.Err).IsUnhealthy
            ? await new HealthProbe(context, plan).DescribeAsync(task)
            : [];
        // The rollback removes a new service, and its log with it.
        string[] next = plan.Release.IsAddon ? []
            : step.Action is ServiceAction.Create or ServiceAction.Replace ? ["Fix the cause, and deploy again: skep deploy"]
            : [$"For the whole log: skep logs {step.Name}"];
        return [.. log.Count > 0 ? log : excerpt, .. check, .. next];
    }

    /// <summary>What skep why says, without what concerns earlier deployments or the managers' own rollback.</summary>
    private async Task<List<Problem>> ReasonsAsync(
        Types.Service service, IEnumerable<Types.Task> tasks, CancellationToken cancellation)
    {
        // A reason names its task only if that had a container.
        var earlier = cluster.Tasks[service.ID].Where(task => task.HasFailed()).ToList();
        var errors = tasks.ExceptBy(earlier.Select(task => task.ID), task => task.ID).Select(task => task.Status.Err).ToList();
        bool IsEarlier(Problem reason) => reason.LogOf is { } id
            ? earlier.Exists(task => task.ID == id)
            : earlier.Exists(task => task.Status.State == TaskState.Rejected && !errors.Contains(task.Status.Err));
        try
        {
            var view = await ClusterViews.OpenAsync(context.Api, cancellation);
            var reasons = (await view.WhyAsync(service.ID, "", cancellation)).Skip(1).Select(reason => reason.WhileItLasted())
                .Where(reason => reason is { Severity: not Severity.Good, IsAboutData: false } && !IsEarlier(reason))
                .ToList();
            var crashes = reasons.FindAll(reason => reason.LogOf is not null);
            return crashes.Count > 0 && service.IsRolledBack() ? crashes : reasons;
        }
        catch (CommandException)
        {
            // The tasks' own errors remain.
            return [];
        }
    }
}
