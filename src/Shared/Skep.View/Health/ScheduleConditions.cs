using Skep.Docker;

namespace Skep.View.Health;

/// <summary>A service with a cron schedule, and how its runs went.</summary>
public sealed record ScheduleRow(string ServiceId, string Service, string Cron)
{
    public DateTimeOffset? Next { get; init; }

    /// <summary>The same, in the schedule's time zone.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public string NextText { get; init; } = "";

    /// <summary>When the run began that is under way.</summary>
    public DateTimeOffset? Started { get; init; }

    /// <summary>How many runs it has made the schedule skip.</summary>
    public int Skipped { get; init; }

    public bool HasTimeout { get; init; }

    public DateTimeOffset? Succeeded { get; init; }

    /// <summary>Null if the last run succeeded.</summary>
    public DateTimeOffset? Failed { get; init; }

    public string Failure { get; init; } = "";

    /// <summary>Whether the failure is that the cluster's automation was paused.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public bool WasPaused { get; init; }

    /// <summary>Whether the failure is that the run was stopped at its timeout.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public bool HasTimedOut { get; init; }

    /// <summary>Why the schedule cannot be used; empty if it can.</summary>
    public string Error { get; init; } = "";
}

/// <summary>Whether the last run of each scheduled job succeeded in time.</summary>
internal static class ScheduleConditions
{
    /// <summary>Without a time limit, a run counts as stuck when it has blocked so many others, or one after <see cref="s_long"/>.</summary>
    private const int MaxSkipped = 3;

    private static readonly TimeSpan s_long = TimeSpan.FromHours(1);

    /// <summary>Longer than the usual grace periods.</summary>
    private static readonly TimeSpan s_stop = TimeSpan.FromMinutes(2);

    private static readonly Problem s_paused =
        new(Cause.AutomationPaused, Severity.Warning, Subject.Cluster,
            "Scheduled runs are skipped, because cron jobs are paused.", Run.AsAdmin("skep cluster resume"));

    public static IEnumerable<Condition> Judge(HealthFacts facts) => facts.Schedules.Select(schedule => Of(schedule, facts));

    private static Condition Of(ScheduleRow schedule, HealthFacts facts)
    {
        var service = facts.ServicesById[schedule.ServiceId];
        var evidence = !service.IsScheduled ? "It is restarted by its schedule."
            : schedule.Succeeded is { } success ? $"The last run succeeded {facts.Ago(success)}."
            : schedule.Started is null ? "No run has been due yet." : "Its first run is under way.";
        return Condition.Of("schedule", service.Name, service.Application, CausesOf(schedule, service, facts), doubt: null, evidence,
            schedule.Failed ?? schedule.Succeeded ?? facts.Now);
    }

    /// <summary>A task that blocks a run, and that its engine neither starts nor stops. Forcing a run would only wait for it.</summary>
    private static TaskRow? StuckTask(ScheduleRow schedule, HealthFacts facts) => schedule.Started is null ? null
        : facts.TasksOfService(schedule.ServiceId).FirstOrDefault(task =>
            facts.NodesById.GetValueOrDefault(task.NodeId)?.State == NodeState.Ready && (task.State == TaskState.Running
                ? task.IsGivenUp() && facts.Now - task.Since > s_stop
                : TaskStates.IsStarting(task.State) && (task.IsGivenUp() || schedule.Skipped > 0)
                    && facts.Now - task.Since > ServiceProblems.UsualStart));

    private static List<Problem> CausesOf(ScheduleRow schedule, ServiceRow service, HealthFacts facts)
    {
        var (name, timeout) = (service.Name, Run.AsDeveloper("timeout"));
        Problem About(Cause cause, string text, Remedy remedy, DateTimeOffset? since = null) =>
            new(cause, Severity.Warning, Subject.Of(service), text, remedy, since);
        if (schedule.Error.Length > 0)
            return [About(Cause.BadSchedule, $"{name} never runs: {schedule.Error}.", Remedy.None)];
        if (!service.IsScheduled)
            return [];
        if (schedule.WasPaused && facts.IsPaused)
            return [s_paused];
        var (own, run) = (facts.Causes[service.Id].ToList(), Run.Update(name, "--detach --force"));
        if (StuckTask(schedule, facts) is { } stuck)
        {
            var state = stuck.State == TaskState.Running ? "does not stop" : $"is still {stuck.State.Name()}";
            var text = $"A run of {name} is stuck on {stuck.Node}: its task {state}, so no later run starts.";
            return [About(Cause.RunStuck, text, ServiceProblems.ForStuckTask(stuck.Node), stuck.Since) with { Nodes = [stuck.NodeId] }];
        }
        var isStuck = !schedule.HasTimeout && (schedule.Skipped >= MaxSkipped || (schedule.Skipped > 0 && facts.Now - schedule.Started > s_long));
        if (own.Count > 0 && (schedule.Failed is null || own.TrueForAll(cause => cause.LogOf is null)))
            return own;
        if (isStuck)
        {
            return [About(Cause.RunStuck, $"A run of {name} does not end, and {schedule.Skipped} later "
                + $"{(schedule.Skipped == 1 ? "run was" : "runs were")} skipped.",
                Remedy.Of($"{run} stops that run and starts a new one")
                    .Then($"To prevent this, set a time limit: {timeout} in x-schedule, or the label skep.schedule.timeout"),
                schedule.Started)];
        }
        if (schedule.Failed is not { } failed)
            return [];
        var task = facts.TasksOfService(service.Id).Where(task => task.Error.Length > 0 && task.Error.StartsWith(schedule.Failure, StringComparison.Ordinal)).MaxBy(task => task.Since);
        var (_, why, remedy) = task is not null ? FailureCause.Of(facts.CaseOf(service), task)
            : new(Cause.RunFailed, schedule.Failure, Remedy.If(schedule.HasTimedOut,
                Remedy.Of($"{Run.LastLogs(name)} shows how far it got").Then($"If it needs longer, raise its {timeout}")));
        var next = schedule.Started is null
            ? remedy.Then($"{(remedy.IsEmpty ? "" : "Then ")}{run} runs it now")
            : remedy.Then($"{(remedy.IsEmpty ? "a" : "A")} new run is under way");
        return [About(Cause.RunFailed, $"The last run of {name} failed {facts.Ago(failed)}: {why}.", next) with
        { LogOf = task?.ContainerId is null ? null : task.Id }];
    }
}
