using Skep.Leader.Automation;
using Skep.Leader.Orchestration;
using Skep.Wire;

namespace Skep.Leader.Schedules;

/// <summary>
/// Sees each scheduled run to its end: stops it at its time limit, and records its outcome in the service. It runs after
/// the rules that create and restart tasks, so a run without an active task is over.
/// </summary>
/// <remarks>Cost: O(tasks of the service) in a turn in which one of them changes.</remarks>
public sealed class RunRule(RestartSupervisor restarts) : IRule
{
    private readonly WorkSet<string> _changed = new();
    private readonly HashSet<string> _scheduled = [];
    private readonly HashSet<string> _active = [];
    private readonly Dictionary<string, DateTimeOffset> _deadlines = [];

    public bool HasWork => _changed.Count > 0;

    public DateTimeOffset? NextDue { get; private set; }

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        foreach (var service in state.Services.Values)
            Note(service.Id, service);
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case ServiceChange service:
                Note(service.Either.Id, service.New);
                break;
            case TaskChange task when _scheduled.Count > 0 && _scheduled.Contains(task.Either.ServiceId):
                _changed.Add(task.Either.ServiceId);
                break;
            case NodeChange node when node.New is null || NodeStates.IsDown(node.New):
                foreach (var id in _active)
                    _changed.Add(id);
                break;
        }
    }

    public void Run(Turn turn)
    {
        if (!HasWork && !(NextDue <= turn.Now))
            return;
        foreach (var (id, _) in _deadlines.Where(deadline => deadline.Value <= turn.Now))
            _changed.Add(id);
        // What this rule changes must first be seen by the others, so each service is looked at once in a turn.
        for (var left = _changed.Count; left > 0 && !turn.Exhausted && _changed.TryTake(out var id); left--)
        {
            _deadlines.Remove(id);
            if (_scheduled.Contains(id))
                LookAt(turn, new ServiceEdit(turn, turn.State.Services[id]));
        }
        NextDue = _deadlines.Count == 0 ? null : _deadlines.Values.Min();
    }

    private static Schedule? ScheduleOf(Service service)
    {
        try
        {
            return Schedule.Of(service.Spec);
        }
        catch (FormatException)
        {
            return null; // ScheduleRule has reported it
        }
    }

    private static void End(ServiceEdit edit, DateTimeOffset now, string? failure)
    {
        edit.Notes.NoteEnd(now, failure);
        // A node that becomes eligible later must not run it outside the schedule.
        edit.Notes.AwaitsRun = edit.Service.JobStatus is not null && (failure is not null || edit.Service.Spec.Annotations.HasOwnSchedule());
    }

    private void Note(string id, Service? service)
    {
        var isScheduled = service is not null && Schedule.HasRuns(service.Spec);
        if (isScheduled)
            _scheduled.Add(id);
        if (isScheduled || _scheduled.Remove(id))
            _changed.Add(id);
        if (isScheduled && service!.Automation is { RunStartedAt: not 0 } or { RunAsked: true })
            _active.Add(id);
        else
            _active.Remove(id);
    }

    private void LookAt(Turn turn, ServiceEdit edit)
    {
        var (state, service, batch) = (turn.State, edit.Service, new TaskBatch(turn));
        var tasks = state.Tasks.OfService(service.Id).ToList();
        var active = tasks.FindAll(task => task is { IsWanted: true, IsDone: false });
        var isStopping = tasks.Exists(task => !task.IsWanted && RunTasks.MayRun(state, task));
        if (edit.Notes.RunAsked)
        {
            batch.SetDesired(active, TaskState.Shutdown);
            if (tasks.Exists(task => RunTasks.MayRun(state, task)))
                return;
            edit.Notes.RunAsked = false;
            edit.Notes.NoteStart(turn.Now);
            edit.Save();
            RunTasks.Start(batch, service, restarts);
            return;
        }

        if (edit.Notes.RunStartedAt == 0)
        {
            if (active.Count == 0)
                return;
            // swarm-cronjob or an older leader has started it.
            edit.Notes.NoteStart(active.Min(task => task.CreatedAt));
        }
        var timeout = ScheduleOf(service)?.Timeout;
        var deadline = SwarmTime.FromLog(edit.Notes.RunStartedAt) + timeout;
        if (active.Count == 0 && !isStopping)
        {
            End(edit, turn.Now, RunTasks.FailureOf(state, service));
        }
        else if (deadline <= turn.Now)
        {
            var reason = $"{ScheduleRule.TimedOut} of {service.Spec.Annotations.Label($"{AutomationLabels.Schedule}.timeout")}";
            edit.Tell("stopped a run", reason);
            // A run whose attempts keep failing, or whose node is gone, did not lack time.
            var middle = deadline - (timeout / 2);
            var attempt = tasks.Where(task => task.State is TaskState.Failed or TaskState.Rejected && task.UpdatedAt > middle)
                .MaxBy(task => task.UpdatedAt);
            var silent = active.Select(task => state.Nodes.GetValueOrDefault(task.NodeId)).FirstOrDefault(node => node?.Status?.State is not (null or NodeStatus.Types.State.Ready));
            End(edit, turn.Now, silent is not null ? RunTasks.LossOf(silent)
                : attempt is null ? reason : attempt.Status.Err is [_, ..] error ? error : "its tasks kept failing");
            batch.SetDesired(active, TaskState.Shutdown);
        }
        else
        {
            ReplaceOutdated(batch, service, active);
            if (deadline is { } due)
                _deadlines[service.Id] = due;
        }
        edit.Save();
    }

    /// <summary>An update may have corrected what keeps a task from a node.</summary>
    private void ReplaceOutdated(TaskBatch batch, Service service, List<TaskRecord> active)
    {
        if (!service.Spec.Annotations.HasOwnSchedule())
            return;
        var wanted = batch.State.TaskSpecOf(service.Id)!.Spec;
        foreach (var task in active.Where(task => task is { State: <= TaskState.Pending, Slot: > 0 } && !task.Spec.Spec.Equals(wanted)))
        {
            batch.SetDesired(task, TaskState.Remove);
            restarts.CreateReplacement(batch, service.Id, task.SlotKey, TimeSpan.Zero);
        }
        batch.Flush();
    }
}
