using Skep.Api.Swarm.Automation;
using Skep.Leader.Rebalancing;
using static Skep.Wire.AutomationLabels;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/rebalance, which stock does not have: the plan, the request to begin, and the progress.</summary>
internal sealed class RebalanceEndpoints(SwarmAccess swarm, LoggedLoads loads)
{
    public void Map(ApiRoutes routes)
    {
        routes.Map("GET", "/skep/rebalance/plan", PlanAsync);
        routes.Map("POST", "/skep/rebalance", BeginAsync);
        routes.Map("POST", "/skep/rebalance/consolidation", PlanConsolidationAsync);
        routes.Map("GET", "/skep/rebalance", context => context.WriteJsonAsync(swarm.Read(context, Progress), RebalanceJson.Default.IReadOnlyListRebalanceProgress));
    }

    private static List<RebalanceProgress> Progress(ClusterState state) =>
    [
        .. from service in state.Services.Values
           let notes = service.Automation
           where notes is not null
           select new RebalanceProgress(service.Id, service.Spec.Annotations.Name, !notes.RebalanceAsked && notes.Moves.Count == 0, notes.MovedAt.Count,
               notes.RebalanceFailure.Length > 0 ? notes.RebalanceFailure : state.Cluster.IsPaused() ? "rebalancing was paused" : Movability.Obstacle(state, service) ?? ""),
    ];

    private async Task PlanAsync(ApiContext context)
    {
        var state = swarm.Read(context, state => state.Clone());
        List<Wire.Service> services = context.Query("services") is { Length: > 0 } names ? [.. names.Split(',').Select(name => Lookup.Service(state, name)).DistinctBy(service => service.Id)]
            : [.. state.Services.Values.Where(service => service.Spec.Replicated is { Replicas: > 0 })];
        var used = await loads.UsageAsync(swarm.Manager.Store, context.Aborted);
        var moves = RebalancePlan.Of(state, services, used).Select(MoveRow.Of);
        var stays = services.Select(service => new StayRow(service.Spec.Annotations.Name, Movability.Obstacle(state, service) ?? "")).Where(stay => stay.Why.Length > 0).OrderBy(stay => stay.Service, StringComparer.Ordinal);
        await context.WriteJsonAsync(new([.. moves], [.. stays], used.Count > 0), RebalanceJson.Default.RebalanceReport);
    }

    /// <summary>It changes nothing. It is a POST because the nodes may be too many for a URL.</summary>
    private async Task PlanConsolidationAsync(ApiContext context)
    {
        var request = await context.ReadJsonAsync(RebalanceJson.Default.ConsolidationRequest);
        if (request is not { NodeIds: not null, Headroom: >= 0 and < 100 })
            throw new ApiException(400, "specify nodeIds, and a headroom from 0 to 99");
        var used = await loads.UsageAsync(swarm.Manager.Store, context.Aborted);
        var plan = ConsolidationPlan.Of(swarm.Read(context, state => state.Clone()), request, used);
        await context.WriteJsonAsync(plan.Rows, RebalanceJson.Default.IReadOnlyListConsolidationRow);
    }

    private async Task BeginAsync(ApiContext context)
    {
        var names = await context.ReadJsonAsync(RebalanceJson.Default.StringArray);
        var ids = swarm.Read(context, state => names.Select(name => Lookup.Service(state, name ?? "").Id).Distinct().ToArray());
        while (ids.Length > 0)
            ids = ids[(await swarm.CallAsync<Wire.RebalanceServicesResponse>(new Wire.RebalanceServicesRequest { ServiceIds = { ids } }, context)).Taken..];
        context.WriteStatus(200);
    }
}
