namespace Skep.View;

/// <summary>What nodes, services and tasks use, from the agents of skep monitor.</summary>
public interface IUsageView
{
    /// <summary>The last figures of all. They are made anew when somebody asks and they are old, and nobody waits for that.</summary>
    Task<ClusterUsage> NowAsync(CancellationToken cancellation);

    /// <summary>The last hours of one thing.</summary>
    Task<UsagePast> PastAsync(UsageQuery of, CancellationToken cancellation);
}

/// <summary>Whose past is wanted: that of a node, of a task, or of a service's tasks. Ids; those that do not matter are empty.</summary>
public sealed record UsageQuery(string Node = "", string Service = "", string Task = "", int Minutes = UsageQuery.MostMinutes)
{
    public const int MostMinutes = 240;
}

/// <summary>What all nodes and tasks used in the last minute.</summary>
/// <param name="missing">See <see cref="Missing"/>.</param>
public sealed class ClusterUsage(string missing, IEnumerable<NodeMinute> minutes)
{
    private readonly Dictionary<string, NodeMinute> _nodes = minutes.GroupBy(minute => minute.NodeId).ToDictionary(node => node.Key, node => node.MaxBy(minute => minute.At)!);
    private Dictionary<string, Usage>? _tasks;
    private Dictionary<string, Usage>? _services;

    /// <summary>Why there are no figures, with the command that brings them; empty if there are some.</summary>
    public string Missing => missing;

    public IEnumerable<KeyValuePair<string, Usage>> Nodes => _nodes.Select(node => KeyValuePair.Create(node.Key, node.Value.Node));

    public Usage? OfNode(string id) => _nodes.GetValueOrDefault(id)?.Node;

    public Usage? OfTask(string id) => (_tasks ??= Tasks.DistinctBy(task => task.Task).ToDictionary(task => task.Task, task => task.Usage)).GetValueOrDefault(id);

    /// <summary>All tasks of a service together.</summary>
    public Usage? OfService(string name) => Services.GetValueOrDefault(name);

    /// <summary>All tasks of a stack together. Its services have its name in front of theirs.</summary>
    public Usage? OfStack(string name) => Services.Where(service => service.Key.StartsWith(name + "_", StringComparison.Ordinal)).Select(service => service.Value).Aggregate((Usage?)null, (sum, usage) => (sum ?? Usage.None) + usage);

    private Dictionary<string, Usage> Services => _services ??= Tasks.GroupBy(task => task.Service).ToDictionary(service => service.Key, service => service.Aggregate(Usage.None, (sum, task) => sum + task.Usage));

    private IEnumerable<TaskUsage> Tasks => _nodes.Values.SelectMany(node => node.Tasks);
}

/// <summary>A curve of the last hours, a point a minute.</summary>
/// <param name="Missing">See <see cref="ClusterUsage.Missing"/>.</param>
/// <param name="Tasks">How many tasks the last point is the average of; 0 for a node.</param>
public sealed record UsagePast(string Missing, int Tasks, IReadOnlyList<UsagePoint> Points)
{
    /// <param name="minutes">Of all nodes that matter, in any order.</param>
    /// <param name="which">What counts of a minute.</param>
    public static UsagePast Of(IEnumerable<NodeMinute> minutes, Func<NodeMinute, IEnumerable<Usage>> which)
    {
        // Agents do not write at the same second, and now and then one writes twice in a minute or not at all. An average does not mind.
        var points = minutes.GroupBy(minute => minute.At.Ticks / TimeSpan.TicksPerMinute, which).Select(minute => (minute.Key, Usages: minute.SelectMany(usages => usages).ToList())).Where(minute => minute.Usages.Count > 0).OrderBy(minute => minute.Key).ToList();
        return new("", points.Count == 0 ? 0 : points[^1].Usages.Count, [.. points.Select(minute => new UsagePoint(new DateTimeOffset(minute.Key * TimeSpan.TicksPerMinute, TimeSpan.Zero), minute.Usages.Aggregate(Usage.None, (sum, usage) => sum + usage) / minute.Usages.Count))]);
    }
}

public sealed record UsagePoint(DateTimeOffset At, Usage Usage);
