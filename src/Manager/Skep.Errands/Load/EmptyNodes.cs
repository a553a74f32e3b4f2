using Skep.Leader.Rebalancing;

namespace Skep.Errands.Load;

/// <summary>Plans the moves off the nodes that autoscaling has marked. It decides itself whether there is headroom.</summary>
public sealed class EmptyNodes(ILoadSource source, TimeProvider time) : IErrand
{
    /// <summary>What a large cluster costs is paid so seldom that it takes 5 % of the time.</summary>
    private const int Rest = 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    public string Name => "consolidation";

    public bool IsWokenBy(Change change) =>
        change is NodeChange node && ConsolidationPlan.IsEmptying(node.New) && !ConsolidationPlan.IsEmptying(node.Old);

    public async Task<TimeSpan> RunAsync(ErrandRun run)
    {
        var count = run.Store.Read(state => state.Nodes.Values.Count(ConsolidationPlan.IsEmptying));
        run.Tell(count > 0 ? $"{count} to empty" : "");
        if (count == 0)
            return Timeout.InfiniteTimeSpan;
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
