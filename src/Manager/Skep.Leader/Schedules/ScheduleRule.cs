using Skep.Leader.Automation;
using Skep.Leader.Orchestration;
using Skep.Wire;

namespace Skep.Leader.Schedules;

/// <summary>Starts services at the times of their schedules. A run and the note that its time is done with are one mutation, so no leader starts it again, and none forgets it.</summary>
public sealed class ScheduleRule(RestartSupervisor restarts) : IRule
{
    /// <summary>The failure of a run that was due during a pause.</summary>
    public const string SkippedInPause = "it was skipped, because cron jobs were paused";

    /// <summary>How the stored failure of a run begins that was stopped at its timeout.</summary>
    public const string TimedOut = "it exceeded its time limit";

    private const string Unfinished = "the previous run has not finished";

    /// <summary>A run may begin so much later and is not missed. An election takes far less.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(1);

    private readonly WorkSet<string> _changed = new();
    private readonly Dictionary<string, DateTimeOffset> _due = [];

    /// <summary>Services that are swarm-cronjob itself. While there is one, its labels are left to it.</summary>
    private readonly HashSet<string> _cronjobs = [];

    public bool HasWork => _changed.Count > 0;

    public DateTimeOffset? NextDue { get; private set; }

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var service in state.Services.Values)
            Note(service.Id, service);
    }

    public void Note(Change change)
    {
        if (change is ServiceChange service)
            Note(service.Either.Id, service.New);
    }

    public void Run(Turn turn)
    {
        if (!HasWork && !(NextDue <= turn.Now))
            return;
        foreach (var (id, _) in _due.Where(due => due.Value <= turn.Now))
            _changed.Add(id);
        while (!turn.Exhausted && _changed.TryTake(out var id))
        {
            _due.Remove(id);
            if (turn.State.Services.TryGetValue(id, out var service))
                LookAt(turn, new ServiceEdit(turn, service));
        }
        NextDue = _due.Count == 0 ? null : _due.Values.Min();
    }

    internal static bool IsSwarmCronjob(string image) => image.Contains("swarm-cronjob", StringComparison.Ordinal);

    private void Note(string id, Service? service)
    {
        if (service is not null && (service.Spec.Annotations.HasSchedule() || service.Automation is { Schedule.Length: > 0 }))
            _changed.Add(id);
        if (service?.Spec is { Task.Container.Image: var image, Replicated: null or { Replicas: > 0 } } spec
            && IsSwarmCronjob(image) && !spec.Annotations.IsConfined() && !spec.Annotations.HasSchedule())
            _cronjobs.Add(id);
        else
            _cronjobs.Remove(id);
    }

    private void LookAt(Turn turn, ServiceEdit edit)
    {
        var runs = false;
        if (Read(turn, edit) is { } schedule && schedule.Times.After(SwarmTime.FromLog(edit.Notes.ScheduledUntil)) is { } next)
        {
            if (next > turn.Now)
                _due[edit.Service.Id] = next;
            else if (runs = Decide(turn, edit, schedule, next))
                Renew(turn, edit.Service, schedule);
        }
        edit.Save();
        // The rules of services would otherwise begin a rolling update of a service of swarm-cronjob.
        if (runs && edit.Service.JobStatus is null && Schedule.RunsToItsEnd(edit.Service.Spec) && !edit.Notes.RunAsked)
            RunTasks.Start(new TaskBatch(turn), edit.Service, restarts);
    }

    /// <summary>A schedule that is new counts from now on.</summary>
    private static Schedule? Read(Turn turn, ServiceEdit edit)
    {
        try
        {
            var schedule = Schedule.Of(edit.Service.Spec);
            Follow(schedule?.Times.Text ?? "", schedule is null ? "has no schedule any more" : "is scheduled");
            return schedule;
        }
        catch (FormatException e)
        {
            Follow(e.Message, "cannot be scheduled");
            return null;
        }

        void Follow(string text, string what)
        {
            if (edit.Notes.Schedule == text)
                return;
            (edit.Notes.Schedule, edit.Notes.ScheduledUntil) = (text, SwarmTime.ToLog(turn.Now));
            edit.Tell(what, text);
            if (text.Length == 0)
                edit.Notes.ForgetRuns();
        }
    }

    /// <summary>Tells what becomes of all times from the first one until now. Returns whether the service runs.</summary>
    private bool Decide(Turn turn, ServiceEdit edit, Schedule schedule, DateTimeOffset first)
    {
        var (times, service) = (schedule.Times, edit.Service);
        edit.Notes.ScheduledUntil = SwarmTime.ToLog(turn.Now);
        DateTimeOffset? timely = null;
        for (var time = turn.Now - first < Grace ? first : times.After(turn.Now - Grace); time <= turn.Now; time = times.After(time.Value))
            timely = time;
        if (timely != first)
            edit.Tell("missed runs",
                $"there was no leader from {times.Show(first)} until {times.Show(timely ?? turn.Now)}");
        var isRestart = !Schedule.HasRuns(service.Spec);
        if (timely is null && !schedule.MakesUp)
        {
            if (!isRestart && !turn.State.Cluster.IsPaused())
                edit.Notes.NoteFailure(turn.Now, $"it was missed, because there was no leader at {times.Show(first)}");
            return false;
        }
        // A run that has found no node must not block the next ones.
        var isRunning = turn.State.Tasks.OfService(service.Id).Any(task => task is { IsWanted: true, IsTerminal: false, State: > TaskState.Pending });
        var obstacle = turn.State.Cluster.IsPaused() ? "cron jobs are paused"
            : service.IsStoppedForData() ? "it is stopped for a volume operation"
            : _cronjobs.Count > 0 && !service.Spec.Annotations.HasOwnSchedule() ? "swarm-cronjob runs in this cluster and starts it"
            : isRestart && (service.IsUpdating() || service.UpdateStatus?.State is UpdateStatus.Types.UpdateState.Paused or UpdateStatus.Types.UpdateState.RollbackPaused)
                ? "its update is in progress"
            : schedule.SkipsRunning && !(isRestart && service.Spec.Annotations.HasOwnSchedule()) && isRunning ? Unfinished
            : null;
        if (obstacle == Unfinished && !isRestart)
            edit.Notes.SkippedRuns++;
        if (turn.State.Cluster.IsPaused() && !isRestart)
            edit.Notes.NoteFailure(turn.Now, SkippedInPause);
        var due = $"it was due at {times.Show(timely ?? first)}";
        edit.Tell(obstacle is not null ? "skipped a run" : timely is null ? "makes up for a run" : isRestart ? "is restarted" : "runs", obstacle is null ? due : $"{due}, but {obstacle}");
        return obstacle is null;
    }

    private static void Renew(Turn turn, Service service, Schedule schedule)
    {
        if (Schedule.HasRuns(service.Spec))
            BeginRun(turn, service);
        if (service.JobStatus is { } job)
        {
            service.JobStatus = new() { JobIteration = new() { Index = (job.JobIteration?.Index ?? 0) + 1 }, LastExecution = SwarmTime.ToWire(turn.Now) };
            // With a new version, the failures of the last run do not count against this one.
            (service.Automation.AwaitsRun, service.SpecVersion) = (false, null);
            return;
        }
        // A restart that fails is rolled back to what ran before it, and not to an older release.
        if (!Schedule.RunsToItsEnd(service.Spec))
            (service.PreviousSpec, service.PreviousSpecVersion) = (service.Spec.Clone(), service.SpecVersion);
        service.Spec.Task.ForceUpdate++;
        service.UpdateStatus = null;
        if (service.Spec.Replicated is { } mode)
            mode.Replicas = (ulong?)schedule.Replicas ?? (Schedule.RunsToItsEnd(service.Spec) ? Math.Max(1, mode.Replicas) : mode.Replicas);
    }

    private static void BeginRun(Turn turn, Service service)
    {
        var left = turn.State.Tasks.OfService(service.Id).Where(task => task is { IsWanted: true, IsTerminal: false }).ToList();
        if (left.Count > 0)
        {
            service.Automation.NoteFailure(turn.Now, left.TrueForAll(task => task.State <= TaskState.Pending)
                ? "no node could run it before the next run was due"
                : "it was still running when the next run was due, and was stopped");
        }
        service.Automation.NoteStart(turn.Now);
        service.Automation.RunAsked = Schedule.StartsOnlyWhenDue(service.Spec);
    }
}
