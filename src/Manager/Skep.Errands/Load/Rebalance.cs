using Skep.Leader.Affinity;
using Skep.Leader.Rebalancing;
using static Skep.Wire.AutomationLabels;

namespace Skep.Errands.Load;

/// <summary>Plans moves for the services that are to be rebalanced. A plan looks at every task, so it is made here, from a copy of the state, and not in the leader's loop.</summary>
public sealed class Rebalance(ILoadSource source, TimeProvider time) : IErrand
{
    /// <summary>What a large cluster costs is paid so seldom that it takes 5 % of the time.</summary>
    private const int Rest = 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>The nodes that took tasks at the last look. Only these get some unasked: a node that comes and goes gets none.</summary>
    private HashSet<string> _steady = [];
    private long? _lookedAt;
    private TimeSpan _interval = Interval;
    private volatile bool _sleeps = true;

    public string Name => "rebalancing";

    public bool IsWokenBy(Change change) => change is ClusterChange || (change is ServiceChange { New: { } service } changed
        && ((IsAsked(service) && !IsAsked(changed.Old)) || (_sleeps && IsOptedIn(service))));

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        _sleeps = true;
        var (services, isForAll) = run.Store.Read(state => (Wanted(state), (state.Cluster?.Spec?.Annotations).Flag(Wire.AutomationLabels.Rebalance) == true));
        if (services.Count == 0 && !isForAll)
        {
            _steady = [];
            return Timeout.InfiniteTimeSpan;
        }
        _sleeps = false;
        var isDue = _lookedAt is not { } last || time.GetElapsedTime(last) >= _interval;
        var cost = isDue || services.Exists(service => IsAsked(service) && IsIdle(service)) ? await PlanAsync(run, isDue) : TimeSpan.Zero;
        if (isDue)
            (_lookedAt, _interval) = (time.GetTimestamp(), Interval + (cost * Rest));
        var moves = run.Store.Read(state => services.Sum(service => state.Services.GetValueOrDefault(service.Id)?.Automation?.Moves.Count ?? 0));
        run.Tell(moves > 0 ? $"{moves} to move" : "");
        return moves > 0 || services.Exists(IsAsked) ? Poll + cost : Poll + TimeSpan.FromTicks(Math.Max(0, (_interval - time.GetElapsedTime(_lookedAt!.Value)).Ticks));
    }

    private static bool IsAsked(Wire.Service? service) => service?.Automation is { RebalanceAsked: true };

    private static bool IsIdle(Wire.Service service) => service.Automation is null or { Moves.Count: 0, RebalanceFailure.Length: 0 };

    private static bool IsOptedIn(Wire.Service service) =>
        service.Spec.Annotations.Flag(Wire.AutomationLabels.Rebalance) == true || AffinityRepair.HasRequiredRules(service);

    private static bool IsBalanced(ClusterState state, Wire.Service service) => IsAsked(service) || Movability.IsAutomatic(state, service);

    private static List<Wire.Service> Wanted(ClusterState state)
    {
        var linked = AffinityRepair.ServicesOf(state);
        return [.. state.Services.Values.Where(service => IsBalanced(state, service) || linked.Contains(service.Id))];
    }

    /// <returns>How long the plan took.</returns>
    private async Task<TimeSpan> PlanAsync(ErrandRun run, bool isDue)
    {
        var used = await source.UsageAsync(run.Store, run.Ending);
        var (began, state) = (time.GetTimestamp(), run.Store.Read(state => state.Clone()));
        var services = Wanted(state).FindAll(service => IsIdle(service) && (isDue || IsAsked(service)));
        var now = time.GetUtcNow();
        var balanced = services.Where(service => IsBalanced(state, service)).Select(service => service.Id).ToHashSet();
        bool MayMove(TaskRecord task) => balanced.Contains(task.ServiceId) && !TaskMover.Rests(state.Services[task.ServiceId], task, now);
        var moves = RebalancePlan.Of(state, state.Cluster.IsPaused() ? [] : services, used, MayMove, (service, node) => IsAsked(service) || _steady.Contains(node))
            .ToLookup(move => move.Task.ServiceId);
        if (isDue)
            _steady = [.. state.Nodes.Values.Where(node => node is { Status.State: Wire.NodeStatus.Types.State.Ready, Spec.Availability: Wire.NodeSpec.Types.Availability.Active }).Select(node => node.Id)];
        var cost = time.GetElapsedTime(began);
        foreach (var service in services.Where(service => IsAsked(service) || moves.Contains(service.Id)))
            await run.SubmitAsync(new MoveTasks(service, [.. moves[service.Id]]));
        return cost;
    }
}
