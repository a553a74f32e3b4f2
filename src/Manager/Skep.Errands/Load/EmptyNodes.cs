using Skep.Leader.Rebalancing;

namespace Skep.Errands.Load;

/// <summary>Plans the moves off the nodes that autoscaling has marked. The headroom is for autoscaling to watch.</summary>
public sealed class EmptyNodes(ILoadSource source, TimeProvider time) : IErrand
{
    /// <summary>What a large cluster costs is paid so seldom that it takes 5 % of the time.</summary>
    private const int Rest = 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>A batch of nodes is marked one by one. No task must move to a node whose mark is about to follow.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);

    private HashSet<string> _marked = [];

    public string Name => "consolidation";

    public bool IsWokenBy(Change change) =>
        change is NodeChange node && ConsolidationPlan.IsEmptying(node.New) && !ConsolidationPlan.IsEmptying(node.Old);

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        var known = _marked;
        _marked = run.Store.Read(state => state.Nodes.Values.Where(ConsolidationPlan.IsEmptying).Select(node => node.Id).ToHashSet());
        run.Tell(_marked.Count > 0 ? $"{_marked.Count} paused, for skep apply --watch to destroy once empty" : "");
        if (_marked.Count == 0)
            return Timeout.InfiniteTimeSpan;
        if (!_marked.IsSubsetOf(known))
            return Settling;
        var used = await source.UsageAsync(run.Store, run.Ending);
        var (began, state) = (time.GetTimestamp(), run.Store.Read(state => state.Clone()));
        var moves = Wire.AutomationLabels.IsPaused(state.Cluster) ? [] : ConsolidationPlan.Of(state, new([], Headroom: 0), used).Moves;
        var cost = time.GetElapsedTime(began);
        foreach (var ofService in moves.GroupBy(move => move.Task.ServiceId))
        {
            if (state.Services[ofService.Key] is { Automation: null or { Moves.Count: 0 } } service)
                await run.SubmitAsync(new MoveTasks(service, [.. ofService]));
        }
        return Interval + (cost * Rest);
    }
}
