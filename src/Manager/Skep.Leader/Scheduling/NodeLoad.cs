using System.Runtime.InteropServices;
using Google.Protobuf.Collections;
using Skep.Leader.Holding;

namespace Skep.Leader.Scheduling;

/// <summary>One node, with the resources that its tasks hold. Every change of a task updates it.</summary>
internal sealed class NodeLoad(Wire.Node node)
{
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
    private Dictionary<string, RoomHold>? _holds;
    private Dictionary<string, int>? _replaced;
    private long _nanoCpus;
    private long _memoryBytes;
    private int _starting;

    public Wire.Node Node { get; set; } = node;

    /// <summary>See <see cref="NodeRoles"/>.</summary>
    public Wire.NodeRole Role { get; set; }

    /// <summary>The number of tasks that run here or are meant to, without the <see cref="ReplacedTasks"/>.</summary>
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

    /// <summary>The service's <see cref="ReplacedTasks"/>, which <see cref="TasksOf"/> leaves out.</summary>
    public int ReplacedOf(string serviceId) => _replaced?.GetValueOrDefault(serviceId) ?? 0;

    public void CountReplaced(string serviceId, int sign)
    {
        Count(_replaced ??= [], serviceId, sign);
        CountTask(serviceId, -sign);
    }

    /// <summary>The room that stopped services keep here. The free amounts include it.</summary>
    public IEnumerable<RoomHold> Holds => _holds?.Values ?? Enumerable.Empty<RoomHold>();

    /// <summary>The tasks that are added or removed from now on change what it has used.</summary>
    public void Hold(RoomHold hold) => (_holds ??= [])[hold.Service.Id] = hold;

    public void Release(string serviceId)
    {
        if (_holds?.Remove(serviceId) == true && _holds.Count == 0)
            _holds = null;
    }

    /// <summary>Takes an evicted amount from the room that its service holds.</summary>
    public void ShrinkHold(string serviceId, Reservation amount)
    {
        if (_holds?.GetValueOrDefault(serviceId) is { } hold)
            Hold(hold with { Amount = hold.Amount.Minus(amount) });
    }

    /// <summary>The part of the free amounts that a task may not take.</summary>
    public Reservation HeldAgainst(NodeDemand demand) =>
        Reservation.Sum(Holds.Where(hold => !hold.IsOpenTo(demand)).Select(hold => hold.Unused));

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

    public bool HasEnough(Wire.Resources reserved, in NodeDemand demand)
    {
        if (_holds is not null && !ShortfallOf(reserved, demand).IsEmpty)
            return false;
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

    /// <summary>What is missing here for a reservation.</summary>
    public Reservation ShortfallOf(Wire.Resources reserved, NodeDemand demand)
    {
        var asked = Reservation.Of(reserved);
        var free = new Reservation(FreeCpus, FreeMemory, asked.Generic?.ToDictionary(kind => kind.Key, kind => FreeOf(kind.Key)));
        return asked.Plus(HeldAgainst(demand).In(asked)).Minus(free);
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

    public bool UsesHostPort(Wire.PortConfig port, NodeDemand demand) =>
        _hostPorts?.GetValueOrDefault((port.Protocol, port.PublishedPort)) > 0
        || Holds.Any(hold => hold.HasPort(port) && !hold.IsOpenTo(demand));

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
            CountTask(task.ServiceId, sign);
        if (task.Spec.Spec.Resources?.Reservations is { } reserved)
        {
            _nanoCpus += sign * reserved.NanoCpus;
            _memoryBytes += sign * reserved.MemoryBytes;
            if (task.Slot > 0 && Packing.PackingScore.Reserves(task.Spec.Spec))
                ReservingTasks += sign;
            if (_holds?.GetValueOrDefault(task.ServiceId) is { } hold)
                Hold(hold with { Used = sign > 0 ? hold.Used.Plus(Reservation.Of(task)) : hold.Used.Minus(Reservation.Of(task)) });
        }
        foreach (var port in HostPorts(task.Endpoint))
        {
            _hostPorts ??= [];
            _hostPorts[(port.Protocol, port.PublishedPort)] = _hostPorts.GetValueOrDefault((port.Protocol, port.PublishedPort)) + sign;
        }
    }

    private void CountTask(string serviceId, int sign)
    {
        Tasks += sign;
        Count(_tasksOfService, serviceId, sign);
    }

    private static void Count(Dictionary<string, int> counts, string serviceId, int sign)
    {
        ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(counts, serviceId, out _);
        count += sign;
        if (count == 0)
            counts.Remove(serviceId);
    }

    /// <summary>The host ports that a task with this endpoint uses on its node.</summary>
    public static IEnumerable<Wire.PortConfig> HostPorts(Wire.Endpoint? endpoint) =>
        endpoint is null || endpoint.Ports.Count == 0
            ? []
            : endpoint.Ports.Where(p => p.PublishMode == Wire.PortConfig.Types.PublishMode.Host && p.PublishedPort != 0);
}
