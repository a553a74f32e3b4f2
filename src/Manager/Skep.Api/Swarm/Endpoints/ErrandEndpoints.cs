using System.Text.Json.Nodes;
using Skep.Leader;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/errands, which stock does not have: how the leader's work stands that needs the outside. Any manager can be asked.</summary>
internal sealed class ErrandEndpoints(SwarmAccess swarm)
{
    public void Map(ApiRoutes routes) => routes.Map("GET", "/skep/errands", async context =>
        await context.WriteJsonAsync(context.Namespace.Length > 0 ? new JsonArray() : JsonNode.Parse(await swarm.SubmitAsync(new AskErrands(), context.Aborted))!));
}
