namespace Skep.Engines;

/// <summary>What the agent keeps of a task on its node. The worker's lock guards it.</summary>
internal sealed class AgentTask(string id, Wire.TaskState state, Wire.TaskState desired)
{
    private readonly ReportedTask _reported = new(id);

    public string Id => _reported.Id;

    public Wire.TaskState State { get; set; } = state;

    public Wire.TaskState Desired { get; set; } = desired;

    /// <summary>When the task reached its state.</summary>
    public DateTimeOffset Since { get; set; }

    /// <summary>Why the task failed; empty when it did not.</summary>
    public string Error { get; set; } = "";

    /// <summary>What the executor does for the task now; null when it does nothing.</summary>
    public TaskOperation? Operation { get; set; }

    /// <summary>Counts operations, so that the outcome of an abandoned one can be recognized.</summary>
    public int Attempt { get; set; }

    public TaskReport Report() => new(_reported, State, Since, Error);
}
