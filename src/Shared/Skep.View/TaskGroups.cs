using Skep.Docker;

namespace Skep.View;

/// <summary>Tasks of one service that wait, start or have failed for the same reason.</summary>
/// <param name="Error">The newest task's own words.</param>
/// <param name="Began">When the first of them came into this state. Managers forget old failures.</param>
/// <param name="Places">How many slots or nodes are concerned.</param>
/// <param name="Repeats">How often it has happened in one place.</param>
public sealed record TaskGroup(TaskState State, string Error, int Count, TaskRow Newest, DateTimeOffset Began, int Places, int Repeats)
{
    /// <summary>What the errors have in common.</summary>
    public string CommonError { get; init; } = Error;

    /// <summary>The ID of the newest task's node, if only one slot or node is concerned; otherwise empty.</summary>
    public IReadOnlyList<string> OnlyNode => Places == 1 && Newest.NodeId.Length > 0 ? [Newest.NodeId] : [];

    /// <summary>The name of the network whose addresses they wait for; null for other errors.</summary>
    public string? FullNetwork =>
        TaskErrors.Parse(Error) is { Kind: TaskError.NoFreeAddress } error ? error.Detail : null;
}

/// <summary>Gathers the tasks of one service that do not simply run, so that one sentence tells of a thousand.</summary>
/// <param name="row">Shows a task. It is called once for each group.</param>
public sealed class TaskGroups<T>(Func<T, TaskRow> row)
    where T : class
{
    /// <summary>More causes at once help nobody.</summary>
    private const int MaxGroups = 10;

    private readonly Dictionary<(TaskState State, string Cause), Group> _groups = [];

    /// <param name="place">The task's slot, or its node in a global service.</param>
    public void Add(TaskState state, string error, DateTimeOffset since, (long Slot, string Node) place, T task)
    {
        var key = (state, ErrorText.WithoutIds(error));
        if (!_groups.TryGetValue(key, out var group))
        {
            if (_groups.Count >= MaxGroups)
                return;
            _groups[key] = group = new Group(task);
        }
        group.Count++;
        if (since < group.Began)
            group.Began = since;
        if (since >= group.Since)
            (group.Since, group.Error, group.Newest) = (since, error, task);
        // Only failures stay when their successors come.
        if (TaskStates.IsFailure(state))
            group.Places[place] = group.Places.GetValueOrDefault(place) + 1;
    }

    /// <summary>In an order that does not change with the number of tasks.</summary>
    public IReadOnlyList<TaskGroup> ToList() =>
    [
        .. _groups.OrderBy(group => group.Key.Cause, StringComparer.Ordinal)
            .ThenBy(group => group.Key.State.Name(), StringComparer.Ordinal)
            .Select(group => Summarize(group.Key.State, group.Key.Cause, group.Value)),
    ];

    private TaskGroup Summarize(TaskState state, string cause, Group group)
    {
        var (places, repeats) = group.Places.Count > 0 ? (group.Places.Count, group.Places.Values.Max()) : (group.Count, 1);
        return new(state, group.Error, group.Count, row(group.Newest), group.Began, places, repeats) { CommonError = cause };
    }

    private sealed class Group(T task)
    {
        public int Count { get; set; }

        public DateTimeOffset Began { get; set; } = DateTimeOffset.MaxValue;

        public DateTimeOffset Since { get; set; } = DateTimeOffset.MinValue;

        public string Error { get; set; } = "";

        public T Newest { get; set; } = task;

        public Dictionary<(long Slot, string Node), int> Places { get; } = [];
    }
}

/// <summary>Which tasks tell of something that is not as it should be.</summary>
public static class TaskStates
{
    /// <summary>Older failures say little of the present.</summary>
    public static readonly TimeSpan Recent = TimeSpan.FromHours(1);

    /// <summary>True for a task that is to run and waits or starts, and for one that failed a short time ago.</summary>
    public static bool IsOdd(TaskState state, bool isWanted, DateTimeOffset since, DateTimeOffset now) =>
        IsFailure(state) ? now - since < Recent : isWanted && (IsWaiting(state) || IsStarting(state));

    public static bool IsFailure(TaskState state) => state is TaskState.Failed or TaskState.Rejected;

    public static bool IsWaiting(TaskState state) => state is TaskState.New or TaskState.Pending;

    public static bool IsStarting(TaskState state) => state is >= TaskState.Assigned and <= TaskState.Starting;
}
