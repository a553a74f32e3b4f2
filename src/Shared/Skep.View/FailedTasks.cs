using Skep.Docker;
using Skep.View.Health;

namespace Skep.View;

/// <summary>Says which tasks fail, and why.</summary>
internal static class FailedTasks
{
    /// <summary>What happens twice within this time will happen again.</summary>
    private static readonly TimeSpan Short = TimeSpan.FromMinutes(2);

    /// <summary>Managers keep only the last few tasks of a slot, five unless somebody has changed that. So many failures say nothing of the first one.</summary>
    private const int MostKept = 4;

    public static IReadOnlyList<Problem> Of(ServiceCase about) =>
    [
        .. about.Groups
            .Where(group =>
            TaskStates.IsFailure(group.State) && group.FullNetwork is null && (about.IsVerbose || IsPresent(about, group)))
            .Select(group =>
            (Group: group, IsOver: IsOver(about, group), Cause: FailureCause.Of(about, group.Newest with { Error = group.Error })))
            // Errors that name different files can have one cause.
            .DistinctBy(one => (one.IsOver, one.Cause.Why))
            .Select(one => one.IsOver ? InThePast(Report(about, one.Group, one.Cause)) : Report(about, one.Group, one.Cause)),
    ];

    private static Problem InThePast(Problem failure) =>
        failure with { Severity = Severity.Good, Text = $"Earlier: {failure.Text}", Remedy = Remedy.None, Since = null, Earlier = failure };

    /// <summary>Whether the tasks were of a version that is replaced, or all run now. Advice for them would undo the repair.</summary>
    private static bool IsOver(ServiceCase about, TaskGroup group) => !about.Service.IsStandingStill && !IsPresent(about, group)
        && (group.Newest.Created < about.Service.UpdatedAt || about.Service is { IsWhole: true, IsJob: false });

    private static bool IsPresent(ServiceCase about, TaskGroup group)
    {
        var (service, newest) = (about.Service, group.Newest.Since);
        // What failed before the last change may be mended, and so may what was under way then. Advice for it would take the change back.
        if (newest <= service.UpdatedAt || group.Newest.Created < service.UpdatedAt)
            return false;
        // A task that has failed once is started again, and that is no problem yet: its node may have had to restart. An update that stands still has a reason, though.
        if (group.Repeats == 1)
            return service.IsStandingStill;
        // The managers have moved the task, which says nothing about its successor.
        if (service.IsWhole && Docker.TaskErrors.Classify(group.Error) == Docker.TaskError.Evicted)
            return false;
        // Tasks that run much longer than they used to will go on.
        var pause = (newest - group.Began) / (group.Repeats - 1);
        return !service.IsWhole || ((group.Repeats > 2 || pause < Short) && about.Now - newest < (2 * pause) + TimeSpan.FromSeconds(10));
    }

    private static Problem Report(ServiceCase about, TaskGroup group, FailureCause cause)
    {
        var (service, task) = (about.Service, group.Newest);
        var isRefused = task.State == TaskState.Rejected || Docker.TaskErrors.Parse(group.Error).IsStartFailure;
        var which = ServiceProblems.Called(task) is var name && name == task.Name && task.Node.Length > 0
            ? $"{name} on {task.Node}"
            : name;
        var ago = ServiceProblems.Ago(about.Now - task.Since);
        var text = group.Repeats > 1 || group.Places > 1
            ? $"Tasks of {service.Name} {(isRefused ? "cannot start" : "fail repeatedly")}, most recently {which} "
                + $"{ago} ago: {cause.Why}."
            : $"{which} {(isRefused ? "could not start" : "failed")} {ago} ago: {cause.Why}.";
        var since = group.Repeats == 1 ? null : about.FailsSince ?? (group.Repeats < MostKept ? group.Began : null);
        return about.Problem(cause.Cause, text, cause.Remedy, since) with
        {
            TaskError = group.CommonError,
            Nodes = group.OnlyNode,
            Place = Place.On(cause.Cause.Step, service.Name, group.OnlyNode.Select(_ => task.Node)),
            Dependencies = since is not null && (cause.Cause == Cause.Unhealthy || cause.Cause == Cause.NonZeroExit)
                && RollbackAdvice.ForTasks(about) is null ? about.Dependencies : [],
            LogOf = isRefused || task.ContainerId is null ? null : task.Id,
        };
    }
}
