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
    private static readonly string[] s_labels = ["affinity", "backup", "priority", "rebalance", "scale", "schedule"];

    public static bool IsUpdating(this Service service) => service?.UpdateStatus?.State is UpdateState.Updating or UpdateState.RollbackStarted;

    /// <summary>Whether its owners are trusted only within a namespace.</summary>
    public static bool IsConfined(this Annotations? of) => of?.Name.Contains('@', StringComparison.Ordinal) == true;

    /// <summary>Whether Skep has stopped it to move or restore its data.</summary>
    public static bool IsStoppedForData(this Service service) => service.Spec.Annotations.Label(Docker.VolumeLabels.Pause) is not null
        || (service.Spec.Replicated?.Replicas == 0 && service.Spec.Annotations.Label(Docker.VolumeLabels.DataRollback) is not null);

    /// <summary>Checks the labels, and completes the service. Those of swarm-cronjob are never refused, because stock managers take them.</summary>
    internal static void Prepare(ClusterState state, Service service)
    {
        if (service.Automation is null && service.Spec.Annotations.Labels.Count == 0)
            return;
        try
        {
            RefuseMisspelled(service.Spec, state.Services.GetValueOrDefault(service.Id)?.Spec);
            Movability.Validate(service.Spec);
            if (Docker.PriorityLabel.Mistake(service.Spec.Annotations.Labels) is { } mistake)
                throw new FormatException($"the label {Docker.PriorityLabel.Name} is invalid: {mistake}");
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
        else if (Schedule.StartsOnlyWhenDue(service.Spec) && service.Spec.Task.ForceUpdate > state.Services.GetValueOrDefault(service.Id)?.Spec.Task.ForceUpdate)
            (service.Automation ??= new()).RunAsked = true;
    }

    /// <summary>A job with such a label would run at once. A label that the service has already does not block its updates.</summary>
    private static void RefuseMisspelled(ServiceSpec spec, ServiceSpec? before)
    {
        foreach (var label in spec.Annotations.Labels.Keys.Where(label => label.StartsWith("skep.", StringComparison.Ordinal)))
        {
            if (before?.Annotations.Labels.ContainsKey(label) != true && Docker.Spelling.Correct(label.Split('.')[1], s_labels) is { } meant)
                throw new FormatException($"unknown label {label}: did you mean skep.{meant}?");
        }
    }

    /// <summary>A job with a schedule does not run because it is saved, except by docker service update --force. A run that is under way goes on.</summary>
    private static void HoldJob(ClusterState state, Service job)
    {
        var before = state.Services.GetValueOrDefault(job.Id);
        if (!job.Spec.Annotations.HasOwnSchedule() || job.Spec.Task.ForceUpdate > before?.Spec.Task.ForceUpdate)
        {
            job.Automation?.AwaitsRun = false;
            if (job.Spec.Annotations.HasSchedule())
                job.Automation?.NoteStart(job.JobStatus.LastExecution.ToDateTimeOffset());
            return;
        }
        job.JobStatus = before?.JobStatus ?? job.JobStatus;
        (job.Automation ??= new()).AwaitsRun = job.Automation.RunStartedAt == 0 && state.Tasks.CountsOf(job.Id).WantedComplete == 0;
    }
}
