namespace Skep.Capacity;

/// <summary>
/// Predicts the load of managers as sums of measured constants. Every manager holds the whole state and writes the whole log. The managers that live
/// share the nodes' sessions. Only the leader decides.
/// </summary>
internal sealed class CapacityModel(MeasuredCosts measured)
{
    // This is the engines' default, and SessionCores was measured with it.
    private const double HeartbeatSeconds = 5;

    // These are from ReplicaOptions in Skep.Log: a snapshot is made after so many entries, or so many bytes, or as many bytes as the last one had.
    private const double SnapshotEntries = 10_000;
    private const double SnapshotLogBytes = 16 << 20;
    private const double SegmentBytes = 16 << 20;
    private const double SecondsPerDay = 86_400;

    public CostTable Costs { get; } = measured.Costs;

    /// <param name="managers">The number of managers with a vote.</param>
    /// <param name="alive">How many of them live and share the sessions; at least 1.</param>
    public ManagerLoad Leader(Demand demand, int managers, int alive) => Load(demand, managers, alive, isLeader: true);

    public ManagerLoad Follower(Demand demand, int managers, int alive) => Load(demand, managers, alive, isLeader: false);

    public DiskLoad Disk(Demand demand)
    {
        var log = demand.StartsPerSecond * SecondsPerDay * Costs.LifeLogBytes;
        var snapshot = (demand.Tasks * Costs.TaskSnapshotBytes) + (demand.Nodes * Costs.NodeSnapshotBytes);
        var logBetween = Math.Max(SnapshotLogBytes, snapshot);
        var perDay = Math.Max(log / logBetween, demand.StartsPerSecond * SecondsPerDay * Costs.LifeEntries / SnapshotEntries);
        // This is the sum of the newest snapshot, the next one, the log written since, and the segments at both its ends.
        return new DiskLoad(log, snapshot, perDay, (2 * snapshot) + logBetween + (2 * SegmentBytes));
    }

    /// <summary>How many task starts the leader's loop, which is one thread, can decide in a second.</summary>
    public double MostStartsPerSecond => 1000 / Costs.StartLeaderMs;

    /// <summary>
    /// The CPU time that one of <paramref name="alive"/> managers needs when the nodes of the failed ones all come to those that live. When none has
    /// failed, it is the time for all of its own nodes to come back, as after a restart.
    /// </summary>
    public double ReturnCpuSeconds(Demand demand, int managers, int alive)
    {
        var perManager = (double)demand.Nodes / alive;
        var hadBefore = alive < managers ? (double)demand.Nodes / managers : 0;
        return (perManager - hadBefore) * Costs.ReconnectMs / 1000;
    }

    /// <summary>How many seconds the managers need until all tasks run, when they are created at once.</summary>
    public double StartAllSeconds(Demand demand, int managers, double cores)
    {
        var total = demand.Tasks * (Costs.StartLeaderMs + Costs.StartReplicaMs + (Costs.StartSessionMs / managers)) / 1000;
        return Math.Max(demand.Tasks * Costs.StartLeaderMs / 1000, total / cores);
    }

    /// <summary>How many seconds it takes until all nodes have joined one manager.</summary>
    public double JoinAllSeconds(Demand demand, double cores) => demand.Nodes * Costs.JoinMs / 1000 / cores;

    private ManagerLoad Load(Demand demand, int managers, int alive, bool isLeader)
    {
        var sessions = (double)demand.Nodes / alive;
        var starts = demand.StartsPerSecond;
        var startMs = Costs.StartReplicaMs + (Costs.StartSessionMs / alive) + (isLeader ? Costs.StartLeaderMs : 0);
        var cores = Costs.ManagerIdleCores + (managers > 1 ? Costs.GroupIdleCores : 0) + (sessions * Costs.SessionCores) + (starts * startMs / 1000);

        // The leader's working state is a second table of references to the same objects. Its size is within the uncertainty.
        var memory = Costs.BaseMemoryBytes + (sessions * Costs.SessionMemoryBytes) + (demand.Nodes * Costs.NodeMemoryBytes) + (demand.Tasks * Costs.TaskMemoryBytes);

        var replicated = starts * Costs.LifeLogBytes;
        var network = (sessions * Costs.HeartbeatWireBytes / HeartbeatSeconds) + (starts / alive * Costs.LifeWireBytes) + (replicated * (isLeader ? managers - 1 : 1));
        return new ManagerLoad(cores, memory, network);
    }
}
