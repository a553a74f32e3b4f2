using Skep.Leader.Rebalancing;
using Skep.Manager;
using Skep.State;
using Skep.UnitTests.Leader.Automation;

namespace Skep.UnitTests.Leader.Scheduling;

/// <summary>A cluster whose nodes have sizes and whose services reserve, for the tests of packing, priorities and consolidation.</summary>
internal sealed class SizedCluster(int budget = Skep.Leader.SwarmLoop.DefaultBudget)
{
    public LoopHarness Loop { get; } = new(ManagerRules.Create, budget);

    public ClusterState State => Loop.State;

    /// <summary>What the agents have measured.</summary>
    public Dictionary<string, Amount> Used { get; } = [];

    public static Wire.Resources Size(double cpus, double gibibytes) =>
        new() { NanoCpus = (long)(cpus * 1e9), MemoryBytes = (long)(gibibytes * (1 << 30)) };

    /// <param name="names">Separated by spaces.</param>
    public void AddNodes(string names, double cpus = 4, double gibibytes = 8, string? site = null)
    {
        foreach (var name in names.Split(' '))
        {
            Loop.AddNode(name, node =>
            {
                node.Description.Resources = Size(cpus, gibibytes);
                if (site is not null)
                    node.Spec.Annotations.Labels["site"] = site;
            });
        }
        Loop.Settle();
    }

    public void SetPacking(bool isOn)
    {
        var cluster = State.Cluster!.Clone();
        cluster.Spec.Annotations.Labels["skep.packing"] = $"{isOn}";
        Loop.Emit(new Mutation { PutCluster = new() { Cluster = cluster } });
    }

    /// <summary>Creates a service, without waiting for its tasks.</summary>
    public string Create(
        string name, int replicas, double cpus, double gibibytes = 0, int priority = 0, Action<Wire.ServiceSpec>? change = null) =>
        Loop.CreateService(Specs.Replicated(name, (ulong)replicas, spec =>
        {
            spec.Task.Resources = new() { Reservations = Size(cpus, gibibytes) };
            if (priority != 0)
                spec.Labelled(FormattableString.Invariant($"skep.priority={priority}"));
            change?.Invoke(spec);
        }));

    public string Start(
        string name, int replicas, double cpus, double gibibytes = 0, int priority = 0, Action<Wire.ServiceSpec>? change = null)
    {
        var id = Create(name, replicas, cpus, gibibytes, priority, change);
        Loop.Settle();
        return id;
    }

    /// <summary>Carries out moves, and waits until they have ended.</summary>
    public void Move(IEnumerable<PlannedMove> plan)
    {
        foreach (var moves in plan.GroupBy(move => move.Task.ServiceId))
            Loop.Call(new MoveTasks(State.Services[moves.Key], [.. moves]));
        Loop.Advance(TimeSpan.FromMinutes(5));
    }

    /// <summary>The running tasks on each node, such as "a2 b1".</summary>
    public string Places(string? serviceId = null) => string.Join(' ', State.Tasks.All
        .Where(task => task is { IsWanted: true, State: Wire.TaskState.Running } && (serviceId ?? task.ServiceId) == task.ServiceId)
        .CountBy(task => task.NodeId).Select(node => $"{node.Key}{node.Value}").Order(StringComparer.Ordinal));
}
