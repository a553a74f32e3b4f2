using System.Text.Json.Nodes;
using Skep.Operations.Monitoring;

namespace Skep.Cli;

/// <summary>The output of skep status --json.</summary>
internal static class StatusJson
{
    public static JsonObject Of(ClusterStatus status) =>
        status.Overview is null ? Summary(status) : HealthOutput.AddTo(Summary(status), status.Overview);

    private static JsonObject Summary(ClusterStatus status) => new()
    {
        ["nodes"] = status.Nodes.Count,
        ["nodes_ready"] = status.Ready,
        ["untrusted_nodes"] = status.Overview?.Tokens.Sum(token => token.IsUntrusted ? token.Nodes : 0) ?? 0,
        ["nodes_awaiting_approval"] = status.Overview?.Tokens.Sum(token => token.Pending) ?? 0,
        ["managers"] = status.Nodes.Count(node => node.ManagerStatus is not null),
        ["leader"] = status.Leader,
        ["services"] = Json.Array(status.Services.Select(service => new JsonObject
        {
            ["name"] = service.Name,
            ["running"] = service.Running,
            ["desired"] = service.Desired,
            ["addresses"] = Json.Array(status.AddressesOf(service.Name)),
        })),
        ["replicated_volumes"] = Json.Array((status.Overview?.Replicas ?? []).Select(replica => new JsonObject
        {
            ["volume"] = replica.Volume,
            ["owner"] = replica.Owner,
            ["standby"] = replica.Standby,
            ["state"] = replica.State,
            ["percent"] = replica.Percent,
        })),
        ["whole"] = status.IsWhole,
        ["paused"] = status.IsPaused,
        ["repositories"] = Json.Array(status.Followed.Select(followed => Of(followed, status.HasStockManagers))),
        ["evictions_paused"] = status.Silent.Count > 0,
        ["errands"] = Json.Array(status.Errands.Select(errand =>
            new JsonObject { ["name"] = errand.Name, ["progress"] = errand.Progress, ["failures"] = errand.Failures, ["reason"] = errand.Reason })),
    };

    private static JsonNode Of(Wire.FollowedRepository followed, bool hasStockManagers)
    {
        var json = Follow.FollowOptions.ToJson(followed);
        if (hasStockManagers)
            (json["state"], json["why"]) = ("inactive", "stock managers have no GitOps");
        return json;
    }
}
