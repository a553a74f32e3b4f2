namespace Skep.Errands.Faults;

/// <summary>The tasks that failed a short time ago. Every manager notes them, so that a new leader knows which ones flap.</summary>
public sealed class RecentFailures
{
    /// <summary>A task that fails so often within <see cref="Window"/> flaps.</summary>
    internal const int FailuresOfFlapping = 5;

    internal static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    private const int MostFailures = 10_000;

    private readonly Lock _lock = new();
    private readonly Queue<(DateTimeOffset At, string Task)> _failures = new();

    /// <param name="task">Like web.2.</param>
    public void Note(string task, DateTimeOffset at)
    {
        lock (_lock)
        {
            _failures.Enqueue((at, task));
            if (_failures.Count > MostFailures)
                _failures.Dequeue();
        }
    }

    public IReadOnlyList<Fault> Flapping(DateTimeOffset now)
    {
        lock (_lock)
        {
            while (_failures.TryPeek(out var oldest) && now - oldest.At > Window)
                _failures.Dequeue();
            return [.. _failures.GroupBy(failure => failure.Task).Where(task => task.Count() >= FailuresOfFlapping).Select(task => new Fault(FaultKind.TaskFlaps, task.Key))];
        }
    }
}
