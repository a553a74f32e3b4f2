namespace Skep.View;

/// <summary>What a task, a service or a node uses, on average of a minute, and what it may use.</summary>
/// <param name="CoresLimit">0 for no limit of its own; a node has so many.</param>
/// <param name="Memory">In bytes, without caches that can be freed.</param>
/// <param name="MemoryLimit">0 for no limit of its own; a node has so much.</param>
/// <param name="Received">Bytes a second, like the next three.</param>
/// <param name="Disk">Bytes on the fullest of a node's file systems; 0 for tasks.</param>
public sealed record Usage(double Cores, double CoresLimit, double Memory, double MemoryLimit, double Received = 0, double Sent = 0, double Read = 0, double Written = 0, double Disk = 0, double DiskLimit = 0)
{
    public static readonly Usage None = new(0, 0, 0, 0);

    public static Usage operator +(Usage one, Usage other) => one.With(other, (a, b) => a + b);

    public static Usage operator /(Usage sum, int count) => sum.With(sum, (a, _) => a / count);

    public static Usage Add(Usage left, Usage right) => left + right;

    public static Usage Divide(Usage left, int right) => left / right;

    private Usage With(Usage other, Func<double, double, double> of) => new(
        of(Cores, other.Cores), of(CoresLimit, other.CoresLimit), of(Memory, other.Memory), of(MemoryLimit, other.MemoryLimit), of(Received, other.Received),
        of(Sent, other.Sent), of(Read, other.Read), of(Written, other.Written), of(Disk, other.Disk), of(DiskLimit, other.DiskLimit));
}

/// <param name="Service">The service's name.</param>
/// <param name="Task">The task's id.</param>
public sealed record TaskUsage(string Service, string Task, Usage Usage);

/// <summary>What one node and its tasks used in one minute.</summary>
public sealed record NodeMinute(DateTimeOffset At, string NodeId, Usage Node, IReadOnlyList<TaskUsage> Tasks);
