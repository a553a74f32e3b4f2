using Skep.Leader.Allocation;

namespace Skep.Api.Swarm.Figures;

/// <summary>Numbers of tasks. Tasks are added and taken away one by one.</summary>
internal sealed class TaskTally
{
    /// <summary>The wanted tasks of services, by state. Tasks of lost nodes are not among them: their last known state may be RUNNING for ever.</summary>
    public Dictionary<Wire.TaskState, long> States { get; private init; } = [];

    /// <summary>The tasks that have no node yet, by the error that says why.</summary>
    public Dictionary<string, long> Waiting { get; private init; } = [];

    /// <summary>The addresses that tasks use, by network id.</summary>
    public Dictionary<string, long> Addresses { get; private init; } = [];

    /// <param name="times">1 to add the task, -1 to take it away.</param>
    public void Count(TaskRecord task, int times)
    {
        if (task.ServiceId.Length > 0 && task.IsWanted)
        {
            Add(States, task.State, times);
            if (task.State <= Wire.TaskState.Pending)
                Add(Waiting, task.Status.Err, times);
        }
        foreach (var attachment in AddressUse.Of(task))
            Add(Addresses, attachment.NetworkId, times * attachment.Addresses.Count);
    }

    public TaskTally Copy() => new() { States = new(States), Waiting = new(Waiting), Addresses = new(Addresses) };

    private static void Add<T>(Dictionary<T, long> numbers, T key, long more)
        where T : notnull
    {
        var sum = numbers.GetValueOrDefault(key) + more;
        // Errors and networks come and go, so a key without tasks is not kept.
        if (sum == 0)
            numbers.Remove(key);
        else
            numbers[key] = sum;
    }
}
