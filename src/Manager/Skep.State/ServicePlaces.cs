namespace Skep.State;

/// <summary>The places of a service's tasks in the <see cref="TaskTable"/>, and what is known of them without reading them.</summary>
internal sealed class ServicePlaces
{
    public List<int> Places { get; private init; } = [];

    public TaskCounts Counts { get; private set; }

    /// <summary>The steady tasks, grouped by spec and endpoint. Outside an update, there is usually one group.</summary>
    public List<(TaskRecord Sample, int Count)> Steady { get; private init; } = [];

    /// <summary>How many tasks break the usual form of a slot: its newest task is steady, and the others are history.</summary>
    public int Irregular { get; set; }

    public static bool CountTheSame(TaskRecord old, TaskRecord task) =>
        TaskCounts.Of(old) == TaskCounts.Of(task) && old.IsSteady == task.IsSteady && (!task.IsSteady || AreAlike(old, task));

    public void Add(TaskRecord task)
    {
        Counts = Counts.Add(TaskCounts.Of(task));
        CountSteady(task, 1);
    }

    public void Remove(TaskRecord task)
    {
        Counts = Counts.Subtract(TaskCounts.Of(task));
        CountSteady(task, -1);
    }

    public ServicePlaces Clone() => new() { Places = [.. Places], Counts = Counts, Steady = [.. Steady], Irregular = Irregular };

    // A new task's endpoint is not known yet, which differs from having none.
    private static bool AreAlike(TaskRecord one, TaskRecord other) => one.Spec == other.Spec
        && (one.State == Wire.TaskState.New) == (other.State == Wire.TaskState.New) && Equals(one.Endpoint, other.Endpoint);

    private void CountSteady(TaskRecord task, int sign)
    {
        if (!task.IsSteady)
            return;
        var at = Steady.Count - 1;
        while (at >= 0 && !AreAlike(Steady[at].Sample, task))
            at--;
        if (at < 0)
            Steady.Add((task, sign));
        else if (Steady[at].Count + sign == 0)
            Steady.RemoveAt(at);
        else
            Steady[at] = (Steady[at].Sample, Steady[at].Count + sign);
    }
}
