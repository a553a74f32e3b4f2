namespace Skep.Leader.Rebalancing;

/// <summary>
/// Carries out the moves that stand in services (<see cref="ServiceMoves"/>). It runs before the rules that replace and update tasks, and whatever the budget: when one of a slot's two tasks
/// ends, they must find only the other one.
/// </summary>
public sealed class TaskMover : IRule
{
    /// <summary>A task that was moved stays for so long, unless somebody asks.</summary>
    public static readonly TimeSpan Rest = TimeSpan.FromHours(1);

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly HashSet<string> _moving = [];
    private readonly WorkSet<string> _changed = new();
    private DateTimeOffset _next;

    public bool HasWork => _changed.Count > 0;

    public DateTimeOffset? NextDue => _moving.Count == 0 ? null : _next;

    public static bool Rests(Wire.Service service, TaskRecord task, DateTimeOffset now) =>
        service.Automation is { } notes && notes.MovedAt.TryGetValue(task.Slot, out var at) && task.CreatedAt <= SwarmTime.FromLog(at) && now - SwarmTime.FromLog(at) < Rest;

    public void Rebuild(ClusterState state, DateTimeOffset now)
    {
        _moving.UnionWith(state.Services.Values.Where(HasMoves).Select(service => service.Id));
        _next = now;
    }

    public void Note(Change change)
    {
        switch (change)
        {
            case ServiceChange { New: { } service } when HasMoves(service):
                _moving.Add(service.Id);
                _changed.Add(service.Id);
                break;
            case var _ when _moving.Count == 0:
                break;
            case ServiceChange service:
                _moving.Remove(service.Either.Id);
                break;
            case TaskChange task when task.New is null or { IsTerminal: true } && _moving.Contains(task.Either.ServiceId):
                _changed.Add(task.Either.ServiceId);
                break;
            case NodeChange node when Orchestration.NodeStates.CannotRunTasks(node.New):
            case ClusterChange:
                _next = default;
                break;
        }
    }

    public void Run(Turn turn)
    {
        if (NextDue <= turn.Now)
        {
            _next = turn.Now + Tick;
            foreach (var id in _moving)
                _changed.Add(id);
        }
        while (_changed.TryTake(out var id))
        {
            if (_moving.Contains(id))
                new ServiceMoves(turn, turn.State.Services[id]).GoOn();
        }
    }

    internal static bool Runs(TaskRecord? task) => task is { State: Wire.TaskState.Running, DesiredState: Wire.TaskState.Running };

    /// <summary>Whether a task is the new one of a move. Its slot still belongs to the old one.</summary>
    internal static bool IsArriving(Wire.Service service, TaskRecord task) => HasMoves(service) && service.Automation.Moves.Any(move => move.NewTaskId == task.Id);

    private static bool HasMoves(Wire.Service service) => service.Automation is { Moves.Count: > 0 };
}
