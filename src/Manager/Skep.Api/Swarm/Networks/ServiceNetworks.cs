using Skep.Api.Engine;

namespace Skep.Api.Swarm.Networks;

/// <summary>Replaces the network names in a service's spec by ids, before the spec goes to the manager.</summary>
internal static class ServiceNetworks
{
    /// <exception cref="ApiException">400: a name is empty. 404: a network is unknown. 403: only this host has the network.</exception>
    public static async Task ResolveAsync(SwarmAccess swarm, ApiContext context, Types.ServiceSpec spec)
    {
        foreach (var network in spec.TaskTemplate.Networks ?? [])
        {
            if (network.Target.Length == 0)
                throw new ApiException(400, "a network of the service has no name");
            try
            {
                network.Target = swarm.Read(context, state => Lookup.Network(state, network.Target)).Id;
            }
            catch (ApiException unknown) when (unknown.StatusCode == 404)
            {
                if (await LocalNameAsync(context, network.Target) is not { } local)
                    throw;
                // Each engine has its own ids for these networks, so the cluster has networks that stand for them.
                if (local is "host" or "bridge" or "none")
                {
                    network.Target = Predefined(swarm, context, local);
                    continue;
                }
                throw new ApiException(403, $"The network {local} cannot be used with services. Only networks scoped to the swarm can be used, such as those created with the overlay driver.");
            }
        }
    }

    private static string Predefined(SwarmAccess swarm, ApiContext context, string name)
    {
        try
        {
            return swarm.Read(context, state => Lookup.Network(state, name)).Id;
        }
        catch (ApiException unknown) when (unknown.StatusCode == 404)
        {
            throw new ApiException(404, $"could not find the corresponding predefined swarm network: {unknown.Message}", unknown);
        }
    }

    /// <summary>Returns the name of the engine's own network that matches; null when there is none.</summary>
    private static async Task<string?> LocalNameAsync(ApiContext context, string term)
    {
        if (!context.Engine.IsConfigured)
            return null;
        try
        {
            var answer = await context.Engine.SendAsync(new HttpRequestMessage(HttpMethod.Get, EngineHandler.UriOf($"/networks/{Uri.EscapeDataString(term)}")), cancellationToken: context.Aborted);
            return answer.IsSuccess && (string?)answer.Json?["Scope"] != "swarm" ? (string?)answer.Json?["Name"] : null;
        }
        catch (EngineUnavailableException)
        {
            // Without the engine, the service is still refused, only with another message.
            return null;
        }
    }
}
