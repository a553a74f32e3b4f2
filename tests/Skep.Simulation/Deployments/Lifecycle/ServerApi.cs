using System.Text.Json.Nodes;
using Skep.Hosts;
using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>The Docker API at a server's sockets. A manager with a quorum passes requests on to the real leader.</summary>
internal sealed class ServerApi(Datacenter datacenter, Server server, bool isSkepd, LifecycleMutant mutant)
{
    private const string ManagerToken = "manager-token";

    private static ApiResponse Ok => new(200, "{}");

    private string NodeId => server.Host.NodeId;

    public bool IsListening => isSkepd ? server.AnswersAsSkepd : server is { IsOn: true, Engine: not null, IsEngineRestarting: false };

    private bool IsManager => isSkepd && server.HasSkepdState && datacenter.IsVoter(NodeId);

    public async Task<ApiResponse> SendAsync(ApiRequest request) => request.Path switch
    {
        "/_ping" => new(200, "OK"),
        "/version" => Version(),
        "/info" => Info(),
        "/swarm/init" => await InitAsync(),
        "/swarm/join" => await JoinAsync(JsonNode.Parse(request.Body)!),
        _ when !IsManager => ApiResponse.Error(503, "This node is not a swarm manager."),
        _ when !datacenter.HasQuorum || server.IsCatchingUp => ApiResponse.Error(503, "The swarm does not have a leader."),
        _ => await AskLeaderAsync(request),
    };

    private ApiResponse Version()
    {
        var details = new JsonObject { ["SwarmManager"] = server.HasSkepdState ? "skepd" : "none" };
        var skepd = new JsonObject { ["Name"] = "Skep", ["Version"] = server.Skepd, ["Details"] = details };
        return new(200,
            new JsonObject { ["Version"] = server.Engine, ["Components"] = isSkepd ? new JsonArray(skepd) : [] }.ToJsonString());
    }

    private ApiResponse Info() => new(200, new JsonObject
    {
        ["Swarm"] = new JsonObject
        {
            ["LocalNodeState"] = server.IsMember ? "active" : "inactive",
            ["NodeID"] = NodeId,
            ["ControlAvailable"] = IsManager,
            ["Cluster"] = IsManager && datacenter.HasQuorum ? new JsonObject { ["ID"] = Datacenter.ClusterId } : null,
        },
    }.ToJsonString());

    private async Task<ApiResponse> InitAsync()
    {
        if (server.IsMember)
            return ApiResponse.Error(503, "This node is already part of a swarm.");
        await datacenter.InitAsync(server);
        return Ok;
    }

    private async Task<ApiResponse> JoinAsync(JsonNode request)
    {
        var role = (string?)request["JoinToken"] == ManagerToken ? HostRole.Manager : HostRole.Worker;
        if (!datacenter.HasQuorum)
            return ApiResponse.Error(503, "Timeout was reached before node joined.");
        if (!server.IsMember)
            await datacenter.JoinAsync(server, role);
        else if (!isSkepd || server.HasSkepdState)
            return ApiResponse.Error(503, "This node is already part of a swarm.");
        server.HasSkepdState |= isSkepd;
        return Ok;
    }

    private async Task<ApiResponse> AskLeaderAsync(ApiRequest request)
    {
        switch (request.Method, request.Path.Split('/')[1..])
        {
            case ("GET", ["swarm"]):
                return Edit(await datacenter.Api.SendAsync(request), swarm =>
                    swarm["JoinTokens"] = new JsonObject { ["Manager"] = ManagerToken, ["Worker"] = "worker-token" });
            case ("GET", ["nodes", ..]):
                return Edit(await datacenter.Api.SendAsync(request), AddRole);
            case ("DELETE", ["nodes", var id]) when datacenter.IsVoter(id):
                return ApiResponse.Error(400, $"node {id} is a cluster manager. It must be demoted to worker before removal");
            case ("POST", ["nodes", var id, "update"]):
                return await UpdateNodeAsync(id, request);
            default:
                return await datacenter.Api.SendAsync(request);
        }
    }

    /// <summary>The real leader takes every node for a worker.</summary>
    private async Task<ApiResponse> UpdateNodeAsync(string id, ApiRequest request)
    {
        var spec = JsonNode.Parse(request.Body)!;
        var role = (string?)spec["Role"] == "manager" ? HostRole.Manager : HostRole.Worker;
        spec["Role"] = "worker";
        var response = await datacenter.Api.SendAsync(request with { Body = spec.ToJsonString() });
        if (response.IsSuccess)
            datacenter.SetRole(id, role);
        return response;
    }

    private void AddRole(JsonNode node)
    {
        var id = (string)node["ID"]!;
        var isReachable = datacenter.ServerOf(id)?.LastReachability ?? datacenter.IsReachable(id);
        node["Spec"]!["Role"] = datacenter.IsWantedAsManager(id) ? "manager" : "worker";
        node["ManagerStatus"] = !datacenter.IsVoter(id) ? null : new JsonObject
        {
            ["Leader"] = datacenter.Leader == id,
            ["Reachability"] = isReachable || mutant is LifecycleMutant.HidesUnreachable ? "reachable" : "unreachable",
        };
    }

    /// <summary>Changes an object, or each one of a list.</summary>
    private static ApiResponse Edit(ApiResponse response, Action<JsonNode> edit)
    {
        if (!response.IsSuccess)
            return response;
        var body = JsonNode.Parse(response.Body)!;
        foreach (var item in body is JsonArray list ? list.ToList() : [body])
            edit(item!);
        return response with { Body = body.ToJsonString() };
    }
}
