using System.Globalization;
using System.Runtime.InteropServices;
using Google.Protobuf.Collections;

namespace Skep.Leader.Scheduling;

/// <summary>One node, with the resources that its tasks hold. Every change of a task updates it.</summary>
internal sealed class NodeLoad(Wire.Node node)
{
    private const long GiB = 1L << 30;

    /// <summary>How long a failure counts against a node.</summary>
    public static readonly TimeSpan FailureWindow = TimeSpan.FromMinutes(5);

    /// <summary>A node with this many failures of a service within the window is chosen last for that service.</summary>
    public const int MaxFailures = 5;

    /// <summary>Starting tasks count as a backlog in steps of this size, so that ordinary placement is SwarmKit's.</summary>
    private const int BacklogStep = 64;

    private static readonly RepeatedField<Wire.GenericResource> NoResources = [];
    private static readonly Wire.Resources NoSize = new();

    private readonly Dictionary<string, int> _tasksOfService = [];
    private readonly GenericResources _generic = new();
    private Dictionary<(Wire.PortConfig.Types.Protocol, uint), int>? _hostPorts;
    private Dictionary<(string ServiceId, ulong Version), List<DateTimeOffset>>? _failures;
    private long _nanoCpus;
    private long _memoryBytes;
    private int _starting;

    public Wire.Node Node { get; set; } = node;

    /// <summary>See <see cref="NodeRoles"/>.</summary>
    public Wire.NodeRole Role { get; set; }

    /// <summary>The number of tasks that run here or are meant to.</summary>
    public int Tasks { get; private set; }

    /// <summary>About how many tasks the engine must still start and report. A new task competes with them.</summary>
    public int Backlog => _starting / BacklogStep * BacklogStep;

    /// <summary>The node's index in this turn's <see cref="AssignmentPlan"/>; null if it is not in it. A lookup for each task would take longer than placing it.</summary>
    public uint? NumberInPlan { get; set; }

    /// <summary>Its last index among the nodes that <see cref="NodeOrders"/> has seen get a task.</summary>
    public int LastFilled { get; set; }

    /// <summary>The highest priority of the tasks that wait for room here. Lower ones may reserve nothing meanwhile.</summary>
    public int HeldFor { get; set; } = int.MinValue;

    /// <summary>The number of tasks that reserve CPU or memory, without those of global services.</summary>
    public int ReservingTasks { get; private set; }

    public Wire.Resources Size => Node.Description?.Resources ?? NoSize;

    /// <summary>In billionths of a CPU.</summary>
    public long FreeCpus => Size.NanoCpus - _nanoCpus;

    public long FreeMemory => Size.MemoryBytes - _memoryBytes;

    public bool IsReady =>
        Node.Status?.State == Wire.NodeStatus.Types.State.Ready && Node.Spec?.Availability == Wire.NodeSpec.Types.Availability.Active && Node.Move == Wire.Node.Types.Move.Settled;

    public int TasksOf(string serviceId) => _tasksOfService.GetValueOrDefault(serviceId);

    /// <summary>The free amount of a generic resource.</summary>
    public long FreeOf(string kind) => _generic.CountFree(Size.Generic, kind) ?? 0;

    public void Add(TaskRecord task) => Add(task, task.GenericResources);

    /// <param name="task">A task that this node will get.</param>
    /// <param name="genericResources">The node's generic resources that the task will get.</param>
    public void Add(TaskRecord task, IReadOnlyList<Wire.GenericResource> genericResources)
    {
        Change(task, 1);
        _generic.Take(genericResources);
    }

    public void Remove(TaskRecord task)
    {
        Change(task, -1);
        _generic.Release(task.GenericResources);
    }

    /// <summary>Notes that one of the tasks runs now. Returns whether <see cref="Backlog"/> has changed.</summary>
    public bool CountStarted() => _starting-- % BacklogStep == 0;

    public bool HasEnough(Wire.Resources reserved)
    {
        var all = Node.Description?.Resources;
        if (reserved.NanoCpus > (all?.NanoCpus ?? 0) - _nanoCpus || reserved.MemoryBytes > (all?.MemoryBytes ?? 0) - _memoryBytes)
            return false;
        foreach (var asked in reserved.Generic)
        {
            if (!_generic.HasEnough(all?.Generic ?? NoResources, asked))
                return false;
        }
        return true;
    }

    /// <summary>What is missing here for a reservation, such as "200 MiB of memory".</summary>
    public string ShortfallOf(Wire.Resources reserved)
    {
        var all = Node.Description?.Resources;
        var missing = new List<string>();
        if (reserved.NanoCpus - ((all?.NanoCpus ?? 0) - _nanoCpus) is > 0 and var cpus)
            missing.Add(string.Create(CultureInfo.InvariantCulture, $"{cpus / 1e9:0.##} CPUs"));
        if (reserved.MemoryBytes - ((all?.MemoryBytes ?? 0) - _memoryBytes) is > 0 and var bytes)
            missing.Add(string.Create(CultureInfo.InvariantCulture, $"{(bytes < GiB ? $"{Math.Ceiling(bytes / 1048576.0)} MiB" : $"{Math.Ceiling(10.0 * bytes / GiB) / 10} GiB")} of memory"));
        missing.AddRange(reserved.Generic.Where(asked => !_generic.HasEnough(all?.Generic ?? NoResources, asked)).Select(asked => asked.DiscreteResourceSpec?.Kind ?? asked.NamedResourceSpec?.Kind ?? "a resource"));
        return string.Join(" and ", missing);
    }

    /// <summary>Why the node takes no new tasks.</summary>
    public Docker.NodeObstacle WhyNotReady() => Node.Status?.State switch
    {
        Wire.NodeStatus.Types.State.Ready when Node.Move != Wire.Node.Types.Move.Settled =>
            new(Docker.ObstacleKind.Other, "moves to another namespace"),
        Wire.NodeStatus.Types.State.Ready => Node.Spec?.Availability == Wire.NodeSpec.Types.Availability.Pause
            ? Docker.NodeObstacle.Paused
            : Docker.NodeObstacle.Drained,
        Wire.NodeStatus.Types.State.Down => Docker.NodeObstacle.Down,
        _ => Docker.NodeObstacle.NotResponding,
    };

    public List<Wire.GenericResource> ChooseGeneric(RepeatedField<Wire.GenericResource> asked) =>
        _generic.Choose(Node.Description?.Resources?.Generic ?? NoResources, asked);

    public bool UsesHostPort(Wire.PortConfig port) => _hostPorts?.GetValueOrDefault((port.Protocol, port.PublishedPort)) > 0;

    public void AddFailure(TaskSpecRecord spec, DateTimeOffset time)
    {
        _failures ??= [];
        foreach (var (key, times) in _failures)
        {
            times.RemoveAll(t => time - t >= FailureWindow);
            if (times.Count == 0)
                _failures.Remove(key);
        }
        if (!_failures.TryGetValue((spec.ServiceId, spec.Version), out var list))
            _failures[(spec.ServiceId, spec.Version)] = list = [];
        // Only as many failures are kept as matter for a decision, however fast a service fails.
        if (list.Count >= 2 * MaxFailures)
            list.RemoveAt(0);
        list.Add(time);
    }

    public int RecentFailures(TaskSpecRecord spec, DateTimeOffset now) =>
        _failures is not null && _failures.TryGetValue((spec.ServiceId, spec.Version), out var times) ? times.Count(t => now - t < FailureWindow) : 0;

    private void Change(TaskRecord task, int sign)
    {
        if (task.State < Wire.TaskState.Running)
            _starting += sign;
        if (task.IsWanted)
        {
            Tasks += sign;
            ref var tasks = ref CollectionsMarshal.GetValueRefOrAddDefault(_tasksOfService, task.ServiceId, out _);
            tasks += sign;
            if (tasks == 0)
                _tasksOfService.Remove(task.ServiceId);
        }
        if (task.Spec.Spec.Resources?.Reservations is { } reserved)
        {
            _nanoCpus += sign * reserved.NanoCpus;
            _memoryBytes += sign * reserved.MemoryBytes;
            if (task.Slot > 0 && Packing.PackingScore.Reserves(task.Spec.Spec))
                ReservingTasks += sign;
        }
        foreach (var port in HostPorts(task.Endpoint))
        {
            _hostPorts ??= [];
            _hostPorts[(port.Protocol, port.PublishedPort)] = _hostPorts.GetValueOrDefault((port.Protocol, port.PublishedPort)) + sign;
        }
    }

    /// <summary>The host ports that a task with this endpoint uses on its node.</summary>
    public static IEnumerable<Wire.PortConfig> HostPorts(Wire.Endpoint? endpoint) =>
        endpoint is null || endpoint.Ports.Count == 0
            ? []
            : endpoint.Ports.Where(p => p.PublishMode == Wire.PortConfig.Types.PublishMode.Host && p.PublishedPort != 0);
}
