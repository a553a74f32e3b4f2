using Skep.Leader.Control;
using Skep.Leader.Rebalancing;
using Skep.Leader.Scaling;
using Skep.Leader.Schedules;
using Skep.Wire;
using UpdateState = Skep.Wire.UpdateStatus.Types.UpdateState;

namespace Skep.Leader.Automation;

/// <summary>What rebalancing, schedules and scaling mean for a service that somebody saves.</summary>
public static class AutomatedServices
{
    public static bool IsUpdating(this Service service) => service?.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted;

    /// <summary>Whether its owners are trusted only within a namespace.</summary>
    public static bool IsConfined(this Annotations? of) => of?.Name.Contains('@', StringComparison.Ordinal) == true;

    /// <summary>Whether skep volume has stopped it to move or restore its data.</summary>
    public static bool IsStoppedForData(this Service service) => service.Spec.Annotations.Label(Docker.VolumeLabels.Pause) is not null;

    /// <summary>Checks the labels, and completes the service. Those of swarm-cronjob are never refused, because stock managers take them.</summary>
    internal static void Prepare(ClusterState state, Service service)
    {
        if (service.Automation is null && service.Spec.Annotations.Labels.Count == 0)
            return;
        try
        {
            Movability.Validate(service.Spec);
            Docker.AffinityRule.Parse(service.Spec.Annotations.Labels, isGlobal: service.Spec is not { Global: null, GlobalJob: null });
            Schedule.OwnOf(service.Spec);
            ScalePolicy.Of(service.Spec);
        }
        catch (FormatException e)
        {
            throw Refusals.InvalidArgument(e.Message);
        }
        service.Automation?.RebalanceFailure = "";
        if (service.JobStatus is not null)
            HoldJob(state, service);
    }

    /// <summary>A job with a schedule does not run because it is saved, except by docker service update --force. A run that is under way goes on.</summary>
    private static void HoldJob(ClusterState state, Service job)
    {
        var before = state.Services.GetValueOrDefault(job.Id);
        if (!job.Spec.Annotations.HasOwnSchedule() || job.Spec.Task.ForceUpdate > before?.Spec.Task.ForceUpdate)
        {
            job.Automation?.AwaitsRun = false;
            return;
        }
        job.JobStatus = before?.JobStatus ?? job.JobStatus;
        (job.Automation ??= new()).AwaitsRun = state.Tasks.CountsOf(job.Id).WantedComplete == 0;
    }
}
