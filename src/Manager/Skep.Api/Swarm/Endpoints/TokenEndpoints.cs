using Skep.Api.Swarm.Conversion;
using Skep.Leader.Trust;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>Join tokens with limits, and the approval of nodes. Only admins may call these routes.</summary>
internal sealed class TokenEndpoints(SwarmAccess swarm, TimeProvider time)
{
    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/skep/tokens", ListAsync)
        .Map("POST", "/skep/tokens/create", CreateAsync)
        .Map("POST", "/skep/tokens/{id}/revoke", RevokeAsync)
        .Map("POST", "/skep/nodes/{id}/approve", ApproveAsync);

    private Task ListAsync(ApiContext context)
    {
        // Counting tasks takes too long for the store's lock.
        var state = swarm.Read(space: "", committed => committed.Tokens.Count > 0 ? committed.Clone() : new());
        var nodes = state.Nodes.Values.ToLookup(node => node.Token);
        return context.WriteListAsync(state.Tokens.Values.OrderBy(token => token.Id, StringComparer.Ordinal)
            .Select(token => ToApi(state, token, [.. nodes[token.Id]])));
    }

    private async Task CreateAsync(ApiContext context)
    {
        var spec = await context.ReadAsync<Types.NodeTokenSpec>();
        var request = new Wire.CreateTokenRequest
        {
            Name = spec.Name,
            Spec = new()
            {
                Lifetime = new() { Seconds = spec.LifetimeSeconds },
                MaxUses = spec.MaxUses,
                Labels = { spec.Labels ?? [] },
                Namespace = spec.Namespace is [_, ..] space ? space : context.Namespace,
                NeedsApproval = spec.NeedsApproval,
                Untrusted = spec.Untrusted,
                Automatic = spec.Automatic,
            },
        };
        var created = await swarm.CallAsync<Wire.CreateTokenResponse>(request, context);
        var token = swarm.Read(space: "", state => ToApi(state, created.Token, []));
        token.Token = created.Secret;
        await context.WriteAsync(token, 201);
    }

    private async Task RevokeAsync(ApiContext context)
    {
        var nodes = (await context.ReadAsync<Types.NodeTokenRevocation>()).NodeIDs ?? [];
        await swarm.CallAsync<Wire.NodeToken>(new Wire.RevokeTokenRequest { Name = context["id"], NodeIds = { nodes } }, context);
        context.WriteStatus(200);
    }

    private async Task ApproveAsync(ApiContext context)
    {
        var node = swarm.Read(context, state => Lookup.Node(state, context["id"]));
        await swarm.CallAsync<Wire.UpdateNodeResponse>(new Wire.ApproveNodeRequest { NodeId = node.Id }, context);
        context.WriteStatus(200);
    }

    private Types.NodeToken ToApi(ClusterState state, Wire.NodeToken token, List<Wire.Node> nodes)
    {
        var use = View.TokenUse.Of(state, token.Id, nodes);
        var managers = state.Managers.Values.Where(manager => manager.Serves)
            .Select(manager => token.Spec.Untrusted ? TrustedNodes.PublicAddressOf(state, manager) : manager.Addr);
        return new Types.NodeToken
        {
            Spec = new()
            {
                Name = token.Id,
                LifetimeSeconds = token.Spec.Lifetime.Seconds,
                MaxUses = token.Spec.MaxUses,
                Labels = new(token.Spec.Labels),
                Namespace = token.Spec.Namespace,
                NeedsApproval = token.Spec.NeedsApproval,
                Untrusted = token.Spec.Untrusted,
                Automatic = token.Spec.Automatic,
            },
            State = NodeTokens.StateOf(state, token, time.GetUtcNow()),
            ExpiresAt = token.ExpiresAt.ToDateTimeOffset(),
            Used = token.Used,
            NodeIDs = nodes.ConvertAll(node => node.Id),
            ReadyNodes = use.Ready,
            PendingNodes = use.Pending,
            RunningTasks = use.RunningTasks,
            Managers = [.. managers.Order(StringComparer.Ordinal)],
        }.WithMeta(token.Id, token.Meta);
    }
}
