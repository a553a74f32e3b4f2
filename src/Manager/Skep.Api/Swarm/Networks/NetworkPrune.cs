using System.Text.Json.Nodes;
using Skep.Api.Swarm.Conversion;

namespace Skep.Api.Swarm.Networks;

/// <summary>docker network prune: removes the cluster's unused networks, and lets the engine remove its own.</summary>
internal sealed class NetworkPrune(SwarmAccess swarm, TimeProvider time)
{
    public async Task RunAsync(ApiContext context)
    {
        if (swarm.Store is null)
        {
            await context.ForwardAsync();
            return;
        }
        var filters = context.Filters().Accept("label", "label!", "until");
        if (filters["until"].Count > 1)
            throw new ApiException(400, "more than one until filter specified");
        var until = filters["until"].Select(text => Moments.Parse(text, time.GetUtcNow())).FirstOrDefault(DateTimeOffset.MaxValue);
        // The engine is called first. If it refuses the call, nothing is removed.
        var local = context.Engine.IsConfigured ? (await context.CallEngineAsync()).EnsureSuccess().Json?["NetworksDeleted"] as JsonArray : null;

        var removed = new List<string>();
        foreach (var network in swarm.Read(context, state => state.Networks.Values.ToList()))
        {
            if (!network.IsPredefined() && !network.Spec.Ingress && network.Meta.CreatedAt.ToDateTimeOffset() <= until && IsMeant(filters, network) && await RemoveAsync(network, context))
                removed.Add(network.Spec.Annotations.Name);
        }
        var names = removed.Concat((local ?? []).Select(name => (string?)name ?? "")).Distinct().ToList();
        await context.WriteAsync(new Types.NetworksPruneReport { NetworksDeleted = names.Count > 0 ? names : null });
    }

    private static bool IsMeant(FilterArgs filters, Wire.Network network)
    {
        var labels = network.Spec.Annotations.Labels;
        return filters.Labels("label", labels, anyIfEmpty: false) && !(filters.Contains("label!") && filters.Labels("label!", labels, anyIfEmpty: false));
    }

    private async Task<bool> RemoveAsync(Wire.Network network, ApiContext context)
    {
        try
        {
            await swarm.CallAsync<Wire.RemoveNetworkResponse>(new Wire.RemoveNetworkRequest { NetworkId = network.Id }, context);
            return true;
        }
        catch (ApiException refusal) when (refusal.StatusCode is 400 or 404)
        {
            // The network is in use, or it was removed meanwhile.
            return false;
        }
    }
}
