using Google.Protobuf;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>Changes replicated volumes. Only admins may call these routes. The volumes' records show the result.</summary>
internal sealed class ReplicaEndpoints(SwarmAccess swarm)
{
    public void Map(ApiRoutes routes) => routes
        .Map("POST", "/skep/replicas/{name}/update", context => CallAsync(context, (name, body) =>
            new Wire.ReplicateVolumeRequest { Name = name, Size = body.Size, OwnerId = body.NodeID, StandbyId = body.StandbyID }))
        .Map("POST", "/skep/replicas/{name}/move", context => CallAsync(context, (name, body) =>
            new Wire.MoveReplicaRequest { Name = name, NodeId = body.NodeID, StandbyId = body.StandbyID, Force = body.Force }))
        .Map("POST", "/skep/replicas/{name}/remove", context => CallAsync(context, (name, body) =>
            new Wire.UnreplicateVolumeRequest { Name = name, Force = body.Force, Discard = body.Discard }));

    private async Task CallAsync(ApiContext context, Func<string, Types.ReplicaRequest, IMessage> requestOf)
    {
        await swarm.CallAsync<Wire.ReplicatedVolume>(requestOf(context["name"], await context.ReadAsync<Types.ReplicaRequest>()), context);
        context.WriteStatus(200);
    }
}
