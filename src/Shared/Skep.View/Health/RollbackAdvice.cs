namespace Skep.View.Health;

/// <summary>Decides whether a remedy may undo the last update of a service, and with which command.</summary>
internal static class RollbackAdvice
{
    /// <summary>A quiet service may get its first failing requests so long after the update that broke it.</summary>
    public static readonly TimeSpan RequestWindow = TimeSpan.FromMinutes(10);

    /// <summary>Tasks that an update has broken fail at once. A later failure has another cause.</summary>
    private static readonly TimeSpan s_taskWindow = TimeSpan.FromMinutes(1);

    public static bool IsRolledBack(ServiceRow service) =>
        service.Update is "rollback_started" or "rollback_paused" or "rollback_completed";

    /// <returns>Null unless the service's tasks have failed or hung since its last update.</returns>
    public static RemedyCommand? ForTasks(ServiceCase about)
    {
        var began = about.FailsSince ?? about.Groups
            .Where(group => TaskStates.IsFailure(group.State) && group.Newest.Since > about.Service.UpdatedAt)
            .Min(group => (DateTimeOffset?)group.Began);
        var isUpdateFailing = about.Service.Update is "updating" or "paused" || began - about.Service.UpdatedAt <= s_taskWindow;
        return isUpdateFailing ? UndoOfLastUpdate(about) : null;
    }

    /// <returns>Null unless the requests began to fail soon after the service's last update.</returns>
    public static RemedyCommand? ForRequests(ServiceCase about, DateTimeOffset since) =>
        since - about.Service.UpdatedAt <= RequestWindow ? UndoOfLastUpdate(about) : null;

    /// <summary>Only a step forward is undone. What ran before a rollback, or before a release's own undo, is known to be bad.</summary>
    private static RemedyCommand? UndoOfLastUpdate(ServiceCase about)
    {
        var service = about.Service;
        // Each run of a schedule changes its service, so the time of the last update is unknown.
        if (IsRolledBack(service) || service.IsScheduled || !about.Needs().HasPrevious)
            return null;
        var releases = about.Releases().ToList();
        if (releases is not [var latest, ..])
            return Run.RollBack(service.Name);
        if (latest.Outcome == "deploying" || releases.Find(release => release.Outcome == ReleaseRecords.Succeeded) is not { } current)
            return null;

        var (project, suffix) = HealthFacts.Split(service.Application);
        var isUpdatedByLatest = service.UpdatedAt <= latest.EndedAt + ProxyConditions.Grace
            && !releases.Skip(1).Any(earlier => earlier.EndedAt >= service.UpdatedAt);
        if (isUpdatedByLatest && latest is { Outcome: ReleaseRecords.Succeeded, Action: "deploy", Labels.Previous: > 0 })
            return Run.RollBackProject(project).In(suffix);
        var isChangedByHand = service.UpdatedAt > latest.EndedAt;
        if (!isChangedByHand)
            return null;
        return about.Needs().AddedLabels.Any(IsKeptRouteSetting)
            ? Run.RollBack(service.Name)
            : Run.RollBackProject(project, current.Number).In(suffix);
    }

    /// <summary>Releases keep the skep.* labels that were added by hand, such as a login, so skep rollback would change nothing.</summary>
    private static bool IsKeptRouteSetting(string label) =>
        label.StartsWith("skep.", StringComparison.Ordinal) && Routes.RouteLabels.Matter(label);
}
