namespace Skep.View.Health;

/// <summary>Says what the update that preceded a failure has changed. Values that may be secret are not shown.</summary>
internal static class LastUpdate
{
    private const int MaxSettings = 4;

    /// <summary>Adds the update to a problem of the service's tasks, if that began with it.</summary>
    public static Problem AddTo(Problem problem, ServiceCase about) =>
        problem.DataNode is null && RollbackAdvice.ForTasks(about) is not null
            ? problem with { Text = problem.Text + Describe(about) }
            : problem;

    /// <param name="delay">From the update to the failure; null if that followed at once.</param>
    /// <returns>A line of detail for a problem; empty if no known setting has changed.</returns>
    public static string Describe(ServiceCase about, TimeSpan? delay = null)
    {
        var changes = about.Needs().LastChanges()
            .Select(change => change with { Before = [.. change.Before.Where(IsUsers)], Now = [.. change.Now.Where(IsUsers)] })
            .Where(change => change.Before.Count + change.Now.Count > 0).ToList();
        if (changes.Count == 0)
            return "";
        var isByHand = about.Service.UpdatedAt > about.Releases().FirstOrDefault()?.EndedAt + ProxyConditions.Grace;
        var when = delay is { } known ? $"{ServiceProblems.Ago(known)} after" : "after";
        return $"\n  It began {when} {about.Service.Name} was updated{(isByHand ? " outside of a deployment" : "")}. "
            + string.Join(' ', changes.Take(MaxSettings).Select(change => $"{change.Name}: {Describe(change)}."));
    }

    /// <summary>Each deployment changes these labels.</summary>
    private static bool IsUsers(string item) => !item.StartsWith("skep.deploy.", StringComparison.Ordinal)
        && !item.StartsWith("com.docker.stack.", StringComparison.Ordinal);

    private static string Describe(SettingChange change)
    {
        // A hidden value that has changed is in both lists.
        var removed = change.Before.Where(item => !change.Now.Contains(item + ServiceSettings.ChangedMark)).ToList();
        var (before, now) = (ServiceProblems.Names(removed), ServiceProblems.Names(change.Now));
        return change.Now.Count == 0 ? $"removed {before}"
            : change.Before.Count == 0 ? $"added {now}"
            : removed.Count == 0 ? now
            : $"{now} instead of {before}";
    }
}
