using System.Globalization;
using Skep.Docker;
using Skep.View;

namespace Skep.Sample;

/// <summary>A made-up cluster, the same one each time. What is wrong with it is found by the same rules as in a real one.</summary>
public sealed partial class SampleCluster : ClusterPicture
{
    private readonly List<NodeRow> _nodes = [];
    private readonly List<ServiceRow> _services = [];
    private readonly List<NetworkRow> _networks = [];
    private readonly List<ManagerRow> _managers = [];
    private readonly Dictionary<string, List<TaskRow>> _tasks = [];
    private readonly Dictionary<string, IReadOnlyList<NodeObstacles>> _obstacles = [];
    private readonly Dictionary<string, string> _labels = [];
    private int _nextNode;
    private int _nextId;

    public static DateTimeOffset Morning { get; } = new(2026, 5, 12, 9, 41, 0, TimeSpan.Zero);

    /// <summary>What the last update of any service has changed.</summary>
    public IReadOnlyList<SettingChange> LastChanges { get; set; } = [];

    /// <summary>The environment of services, by name. Those that have an entry share a network.</summary>
    public Dictionary<string, string[]> Settings { get; } = [];

    protected override IEnumerable<Routes.NetworkUse> NetworkUses => _services.Where(service => Settings.ContainsKey(service.Name))
        .Select(service => new Routes.NetworkUse(service.Id, service.Name, service.Stack, "back", [service.Name.Split('_')[^1]]));

    public override string Version => "1";

    public override string Cluster => "wcz1v7rpkt3l";

    public override bool IsSkep => true;

    protected override IReadOnlyDictionary<string, string>? Labels => _labels;

    public override DateTimeOffset Time => Morning;

    public override IReadOnlyList<NodeRow> Nodes => _nodes;

    public override IReadOnlyList<ServiceRow> Services => _services;

    public override IReadOnlyList<NetworkRow> Networks => _networks;

    public override IReadOnlyList<ManagerRow> Managers => _managers;

    protected override IReadOnlyDictionary<string, IReadOnlyList<TaskGroup>> OddTasks => _tasks.ToDictionary(service => service.Key, service => GroupsOf(service.Value));

    public SampleCluster Called(string name, string colour)
    {
        (_labels[ClusterName.TextLabel], _labels[ClusterName.ColourLabel]) = (name, colour);
        return this;
    }

    /// <param name="role">leader, reachable or unreachable; empty for a worker.</param>
    public SampleCluster Node(string name, string role = "", string state = "ready", string availability = "active", string message = "", params (string Name, string Value)[] labels)
    {
        var id = NewId("n");
        // Not all machines were bought in one year.
        var cores = 8 << (_nodes.Count < 10 ? _nodes.Count * 5 % 7 % 3 : _nodes.Count / 300 * 5 % 7 % 3);
        var address = string.Create(CultureInfo.InvariantCulture, $"10.0.{_nodes.Count / 250}.{1 + (_nodes.Count % 250)}");
        var manager = role.Length > 0 ? Enum.Parse<ManagerRole>(role, ignoreCase: true) : ManagerRole.None;
        var (status, memory) = (Enum.Parse<NodeState>(state, ignoreCase: true), (4L * cores) << 30);
        var byName = labels.ToDictionary(label => label.Name, label => label.Value);
        NodeRow node = new(id, name, status, availability, manager, address, "27.5.1", byName, cores, memory, 0, 0, 0, message);
        _nodes.Add(node with { Since = Morning.AddMinutes(-52) });
        long? logIndex = manager switch { ManagerRole.Unreachable => null, ManagerRole.Leader => 48_213, _ => 48_211 };
        if (manager != ManagerRole.None)
            _managers.Add(new(id, name, manager, $"{address}:2377", logIndex, manager == ManagerRole.Reachable ? 0.4 : null));
        return this;
    }

    public SampleCluster Network(string name, string subnet, long size, long used, bool isIngress = false)
    {
        _networks.Add(new(NewId("w"), name, "overlay", subnet, size, used, isIngress));
        return this;
    }

    /// <summary>A service whose tasks run, on one node after the other.</summary>
    /// <param name="odd">The states and errors of tasks that do not run, which come first.</param>
    /// <param name="updated">How many tasks have the new spec; null if no update is going on.</param>
    public SampleCluster Service(string name, string image, int tasks, string ports = "", string stack = "", double cpus = 0.5, int megabytes = 512, (string State, string Error, int Count)[]? odd = null, int? updated = null, string update = "", string updateMessage = "", IReadOnlyList<NodeObstacles>? obstacles = null)
    {
        var id = NewId("s");
        var rows = new List<TaskRow>();
        var lacking = 0;
        var fails = false;
        foreach (var (stateName, error, count) in odd ?? [])
        {
            var state = Enum.Parse<TaskState>(stateName, ignoreCase: true);
            fails |= TaskStates.IsFailure(state);
            lacking += TaskStates.IsFailure(state) ? 0 : count;
            // What fails is started again.
            if (TaskStates.IsFailure(state))
                rows.Add(Task(id, name, image, 1, TaskState.Ready, "", Morning.AddSeconds(-2), Place(0, 0)));
            for (var i = 0; i < count; i++)
                rows.Add(Task(id, name, image, TaskStates.IsFailure(state) ? 1 : rows.Count + 1, state, error, Morning.AddSeconds(-20 - (i * 40)), TaskStates.IsWaiting(state) ? null : Place(0, 0)));
        }
        var running = Math.Max(0, tasks - lacking - (fails ? 1 : 0));
        for (var i = 0; i < running; i++)
        {
            var (version, since) = (i < (updated ?? running) ? image : VersionBefore(image), Morning.AddHours(-30 - (i % 50)));
            var node = Place(cpus, (long)megabytes << 20);
            rows.Add(Task(id, name, version, tasks - running + i + 1, TaskState.Running, "", since, node));
        }
        _tasks[id] = rows;
        if (obstacles is not null)
            _obstacles[id] = obstacles;
        _services.Add(
            new(id, name, image, "replicated", stack, running, tasks, ports.Length > 0
            ? [PublishedPort.Parse(ports)]
            : [], update.Length > 0 ? update : updated is null ? "completed" : "updating", updateMessage, updated
                ?? running, Morning.AddHours(updated is null ? -30 : 0)));
        return this;
    }

    protected override TaskSet TasksOfService(string serviceId, bool faults) => SetOf(_tasks.GetValueOrDefault(serviceId) ?? [], faults);

    protected override IEnumerable<string> RunningImages(string serviceId) =>
        (_tasks.GetValueOrDefault(serviceId) ?? []).Where(task => task.State == TaskState.Running).Select(task => task.Image);

    protected override TaskSet TasksOnNode(string nodeId, bool faults) => SetOf(_tasks.Values.SelectMany(rows => rows).Where(task => task.NodeId == nodeId), faults);

    protected override DateTimeOffset? FailsSince(string service) => Morning.AddMinutes(-31);

    protected override ServiceNeeds NeedsOf(string serviceId) => new()
    {
        HasPrevious = true,
        PreviousImage = VersionBefore(_services.Find(service => service.Id == serviceId)!.Image),
        LastChanges = () => LastChanges,
        Settings = Settings.GetValueOrDefault(_services.Find(service => service.Id == serviceId)!.Name, []),
    };

    protected override IReadOnlyList<string> UsersOf(string networkId)
    {
        var stack = _networks.Find(network => network.Id == networkId)!.Name.Split('_')[0];
        return [.. _services.Where(service => service.Stack == stack).Select(service => service.Name)];
    }

    protected override IReadOnlyList<NodeObstacles> ObstaclesOf(string serviceId) => _obstacles.GetValueOrDefault(serviceId) ?? [];

    private static TaskRow Task(
        string serviceId, string service, string image, int slot, TaskState state, string error, DateTimeOffset since, NodeRow? node)
    {
        var id = string.Create(CultureInfo.InvariantCulture, $"t{serviceId}{slot}x{Morning.Subtract(since).TotalSeconds:0}");
        var hasFailed = TaskStates.IsFailure(state);
        var name = string.Create(CultureInfo.InvariantCulture, $"{service}.{slot}");
        var (nodeId, nodeName) = (node?.Id ?? "", node?.Name ?? "");
        var desired = hasFailed ? TaskState.Shutdown : TaskState.Running;
        int? exitCode = state == TaskState.Failed ? 1 : null;
        var container = state is TaskState.Running or TaskState.Failed ? "c" + id : null;
        return new(id, name, serviceId, service, nodeId, nodeName, image, state, desired, since, error, exitCode, container)
        {
            Created = since.AddSeconds(hasFailed ? -30 : -6),
        };
    }

    public static string VersionBefore(string image) => image[..^1] + (char)(image[^1] - 1);

    /// <summary>The next node that works takes the task.</summary>
    private NodeRow Place(double cpus, long memory)
    {
        NodeRow node;
        do
            node = _nodes[_nextNode++ % _nodes.Count];
        while (!node.TakesTasks());
        var index = (_nextNode - 1) % _nodes.Count;
        return _nodes[index] = node with { ReservedCpus = node.ReservedCpus + cpus, ReservedMemory = node.ReservedMemory + memory, Tasks = node.Tasks + (cpus > 0 ? 1 : 0) };
    }

    private TaskSet SetOf(IEnumerable<TaskRow> tasks, bool faults)
    {
        var rows = tasks.Where(task => !faults || IsOdd(task)).ToList();
        return new(rows.Count, rows);
    }

    private bool IsOdd(TaskRow task) => TaskStates.IsOdd(task.State, task.DesiredState == TaskState.Running, task.Since, Time);

    private IReadOnlyList<TaskGroup> GroupsOf(List<TaskRow> tasks)
    {
        var groups = new TaskGroups<TaskRow>(row => row);
        foreach (var task in tasks.Where(IsOdd))
            groups.Add(task.State, task.Error, task.Since, (0, task.Name), task);
        return groups.ToList();
    }

    private string NewId(string kind) => string.Create(CultureInfo.InvariantCulture, $"{kind}{++_nextId:d11}");
}
