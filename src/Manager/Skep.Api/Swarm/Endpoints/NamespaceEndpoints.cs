using Skep.Api.Swarm.Conversion;
using Skep.Leader.Namespaces;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/skep/namespaces, which stock does not have. Who lives in one sees that one.</summary>
internal sealed class NamespaceEndpoints(SwarmAccess swarm)
{
    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/skep/namespaces", context => context.WriteListAsync(Read(context)))
        .Map("GET", "/skep/namespaces/{id}", context => context.WriteAsync(Read(context).Find(space => space.ID == context["id"]) ?? throw new ApiException(404, $"namespace {context["id"]} not found")))
        .Map("POST", "/skep/namespaces/create", CreateAsync)
        .Map("POST", "/skep/namespaces/{id}/update", UpdateAsync)
        .Map("DELETE", "/skep/namespaces/{id}", RemoveAsync);

    private List<Types.ClusterNamespace> Read(ApiContext context) => swarm.Read(space: "", state =>
    {
        var services = state.Services.Values.Select(service => service.Spec).ToLookup(spec => spec.Annotations.Namespace);
        var nodes = state.Nodes.Values.SelectMany(node => PlacesOf(state, node)).OrderBy(place => place.Node.Hostname, StringComparer.Ordinal).ToLookup(place => place.Space, place => place.Node);
        return state.Namespaces.Values.Where(space => context.Namespace.Length == 0 || space.Id == context.Namespace).OrderBy(space => space.Id, StringComparer.Ordinal).Select(space =>
        {
            var (spec, used) = (space.Spec, NamespaceUse.Of(state, space.Id, services[space.Id]));
            return new Types.ClusterNamespace
            {
                Spec = new()
                {
                    Name = space.Id,
                    OwnNodes = spec.OwnNodes,
                    Limits = new() { NanoCPUs = spec.NanoCpus, MemoryBytes = spec.MemoryBytes, Tasks = spec.Tasks },
                    MaxPriority = spec.MaxPriority,
                    Allow = [.. spec.Allow],
                },
                Used = new() { NanoCPUs = (long)used.NanoCpus, MemoryBytes = (long)used.MemoryBytes, Tasks = (long)used.Tasks },
                Services = services[space.Id].Count(),
                Nodes = [.. nodes[space.Id]],
            }.WithMeta(space.Id, space.Meta);
        }).ToList();
    });

    private static IEnumerable<(string Space, Types.NamespaceNode Node)> PlacesOf(ClusterState state, Wire.Node node)
    {
        var goal = NodeMoveRule.GoalOf(state, node.Spec);
        if (goal != node.Owner)
            yield return Place(node.Owner, "leaving");
        if (goal.Length > 0)
            yield return Place(goal, goal == node.Owner && node.Move == Wire.Node.Types.Move.Settled ? "" : "arriving");

        (string, Types.NamespaceNode) Place(string space, string move) => (space, new() { ID = node.Id, Hostname = node.Description?.Hostname ?? node.Id, Move = move });
    }

    private async Task CreateAsync(ApiContext context)
    {
        var created = await swarm.CallAsync<Wire.ClusterNamespace>(await ReadRequestAsync(context), context);
        await context.WriteAsync(new Types.IdResponse { ID = created.Id }, 201);
    }

    private async Task UpdateAsync(ApiContext context)
    {
        var request = await ReadRequestAsync(context);
        request.Version = new() { Index = context.VersionOf("namespace") };
        await swarm.CallAsync<Wire.ClusterNamespace>(request.Name == context["id"] ? request : throw new ApiException(400, "a namespace cannot be renamed"), context);
        context.WriteStatus(200);
    }

    private async Task RemoveAsync(ApiContext context)
    {
        await swarm.CallAsync<Wire.ClusterNamespace>(new Wire.RemoveNamespaceRequest { Name = context["id"] }, context);
        context.WriteStatus(204);
    }

    private static async Task<Wire.PutNamespaceRequest> ReadRequestAsync(ApiContext context)
    {
        var spec = await context.ReadAsync<Types.NamespaceSpec>();
        return new()
        {
            Name = spec.Name,
            Spec = new()
            {
                OwnNodes = spec.OwnNodes,
                NanoCpus = spec.Limits.NanoCPUs,
                MemoryBytes = spec.Limits.MemoryBytes,
                Tasks = spec.Limits.Tasks,
                MaxPriority = spec.MaxPriority,
                Allow = { (spec.Allow ?? []).Distinct() },
            },
        };
    }
}
