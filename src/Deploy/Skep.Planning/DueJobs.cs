using System.Globalization;

namespace Skep.Planning;

/// <summary>
/// A job's last run says nothing about data that has been replaced since. Such a job gets a spec without tasks, which
/// differs from every release, so that the next deployment runs it.
/// </summary>
public static class DueJobs
{
    /// <summary>The release that the data is from. A rollback runs the job of that or a later release, and no older one.</summary>
    public const string Label = $"{RecordLabels.Prefix}data-release";

    private const string NoNode = "node.labels.skep.stopped-job==true";

    /// <returns>Null unless the job's data was replaced since the last deployment.</returns>
    public static int? DataReleaseOf(ServiceSpec? job) =>
        int.TryParse(job?.Labels?.GetValueOrDefault(Label), CultureInfo.InvariantCulture, out var number) ? number : null;

    public static void SetDataRelease(ServiceSpec job, int? release)
    {
        if (release is { } number)
            (job.Labels ??= [])[Label] = number.ToString(CultureInfo.InvariantCulture);
        else
            job.Labels?.Remove(Label);
    }

    /// <summary>Any update starts a job again, unless it then has no tasks.</summary>
    public static void RemoveTasks(ServiceSpec job)
    {
        if (job.Mode.ReplicatedJob is { } replicated)
        {
            replicated.TotalCompletions = 0;
            return;
        }
        var placement = job.TaskTemplate.Placement ??= new();
        placement.Constraints = [.. (placement.Constraints ?? []).Union([NoNode])];
    }
}
