using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Api.Engine;
using Skep.Api.Swarm.Conversion;
using Skep.Api.Swarm.Networks;
using Skep.Leader.Allocation;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>
/// /networks: the networks of the cluster and of the local engine in one list. An overlay network that is in use on this host is in both, and then the engine knows
/// more about it. While this daemon serves no cluster, the engine answers alone.
/// </summary>
internal sealed class NetworkEndpoints(SwarmAccess swarm, TimeProvider time)
{
    /// <summary>From this API version on, duplicate names are always refused. Older clients must request the check.</summary>
    private static readonly ApiVersion AlwaysChecksDuplicates = new(1, 44);

    /// <summary>Older clients cannot ask for a network without IPv4.</summary>
    private static readonly ApiVersion KnowsIPv4 = new(1, 48);

    /// <summary>From this API version on, a network says how many of its addresses are in use.</summary>
    private static readonly ApiVersion TellsStatus = new(1, 52);

    public void Map(ApiRoutes routes) => routes
        .Map("GET", "/networks", ListAsync)
        .Map("GET", "/networks/", ListAsync)
        .Map("POST", "/networks/prune", new NetworkPrune(swarm, time).RunAsync)
        .Map("POST", "/networks/create", CreateAsync)
        .Map("GET", "/networks/{id}", InspectAsync)
        .Map("DELETE", "/networks/{id}", RemoveAsync);

    private async Task ListAsync(ApiContext context)
    {
        if (swarm.Store is null)
        {
            await context.ForwardAsync();
            return;
        }
        var filter = new NetworkFilter(context.Filters());
        var networks = swarm.Read(context, state => state.Networks.Values.ToList())
            .Where(n => !n.IsPredefined())
            .Select(n => n.ToResource())
            .Where(filter.Matches)
            .OrderBy(n => n.Name, StringComparer.Ordinal);
        var list = new JsonArray();
        HashSet<string> listed = [];
        foreach (var network in networks)
        {
            listed.Add(network.Id);
            list.Add(JsonSerializer.SerializeToNode(network, GoJson.TypeOf<Types.NetworkResource>()));
        }
        if ((await context.AskEngineAsync())?.EnsureSuccess().Json is JsonArray local)
        {
            foreach (var network in local.ToList())
            {
                if (network is null || listed.Contains((string?)network["Id"] ?? "") || (context.Namespace.Length > 0 && (string?)network["Scope"] == "swarm"))
                    continue;
                local.Remove(network);
                list.Add(network);
            }
        }
        await context.WriteAsync<JsonNode>(list);
    }

    private async Task InspectAsync(ApiContext context)
    {
        var term = context["id"];
        var scope = context.Query("scope") ?? "";
        if (scope == "local" || FindInSwarm(context, term, scope) is not { } found)
        {
            await ForwardOrRefuseAsync(context, term);
            return;
        }
        _ = context.StrictFlag("verbose"); // only the engine uses it, but an invalid value is always refused
        if (found.Matches > 1)
            throw Ambiguous(term, found);
        // The engine has another name for a network of a namespace.
        var isRenamed = context.Namespace.Length > 0 || found.Network.Spec.Annotations.Namespace.Length > 0;
        var local = await context.AskEngineAsync(path: isRenamed ? $"/networks/{found.Network.Id}" : null);
        if (local is { StatusCode: >= 500 })
            throw local.Refusal!;
        var localId = local is { IsSuccess: true } ? (string?)local.Json?["Id"] : null;
        var status = context.Version < TellsStatus ? null : StatusOf(context, found.Network);
        if (localId is not null && localId == found.Network.Id)
        {
            if (isRenamed)
                (local!.Json!["Name"], local.Json["Labels"]) = (found.Network.Spec.Annotations.Name, new JsonObject(found.Network.Spec.Annotations.Labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value))));
            // The engine knows its containers there, and only the managers know the addresses.
            if (status is not null)
                local!.Json!["Status"] = JsonSerializer.SerializeToNode(status, GoJson.TypeOf<Types.NetworkStatus>());
            await context.WriteAsync(local!.Json!);
        }
        else if (localId is not null && localId == term)
            await context.WriteAsync(local!.Json!);
        else if (localId is not null && found.ByName && scope != "swarm" && (string?)local!.Json!["Name"] == term)
            throw new ApiException(400, $"2 matches found based on name: network {term} is ambiguous");
        else
        {
            var shown = found.Network.ToResource();
            shown.Status = status;
            await context.WriteAsync(shown);
        }
    }

    private async Task CreateAsync(ApiContext context)
    {
        if (swarm.Store is null)
        {
            await context.ForwardAsync();
            return;
        }
        // If the network is the engine's, the engine gets the request.
        var body = await BufferedBody.ReadAsync(context);
        var create = await context.ReadAsync<Types.NetworkCreateRequest>();
        body.Rewind();
        if (create.Name.Trim().Length == 0)
            throw new ApiException(400, "invalid name: name is empty");
        if (swarm.Read(context, state => state.Networks.Values.Any(n => n.Spec.Annotations?.Name == create.Name)))
            throw NameTaken(create.Name);
        if (create.ConfigOnly)
        {
            // Such a network has no driver, and as a worker the engine refuses this one.
            if (create.Driver == NetworkKinds.Overlay)
                body.Change(json => json["Driver"] = "null");
            await context.ForwardAsync();
            return;
        }
        if (create.Driver != NetworkKinds.Overlay && create.Scope != "swarm")
        {
            await context.ForwardAsync();
            return;
        }
        if (create.Name is "host" or "bridge" or "none" or "default")
            throw new ApiException(403, $"operation is not permitted on predefined {create.Name} network ");
        if (create.Scope == "local")
            throw new ApiException(403, $"cannot downgrade network scope for {create.Driver} networks");
        // Network plugins would have to run beside the manager, and skepd has none.
        if (create.Driver is not ("" or NetworkKinds.Overlay) && !NetworkKinds.IsNodeLocalDriver(create.Driver))
            throw new ApiException(404, $"plugin \"{create.Driver}\" not found");
        if (create.EnableIPv4 == false && context.Version >= KnowsIPv4)
            throw new ApiException(400, "IPv4 cannot be disabled in a Swarm scoped network");
        // An engine keeps a removed network until its last task is gone. So the engine's names are checked only on request.
        if ((create.CheckDuplicate || context.Version >= AlwaysChecksDuplicates) && await LocalAsync(context, create.Name) is { } local && (string?)local["Name"] == create.Name)
            throw NameTaken(create.Name);
        var created = await swarm.CallAsync<Wire.CreateNetworkResponse>(new Wire.CreateNetworkRequest { Spec = create.ToWire() }, context);
        await context.WriteAsync(new Types.NetworkCreateResponse { Id = created.Network.Id, Warning = string.Join(". ", UnknownFields.WarningsOf<Types.NetworkCreateRequest>(body.Bytes)) }, 201);
    }

    private async Task RemoveAsync(ApiContext context)
    {
        var term = context["id"];
        var local = swarm.Store is null ? null : await LocalAsync(context, term);
        if (FindInSwarm(context, term) is not { } found)
        {
            // The engine still has a network that the cluster has removed. As a worker it could only refer the client to a manager.
            if ((string?)local?["Scope"] == "swarm")
                throw new ApiException(404, $"network {term} not found");
            await ForwardOrRefuseAsync(context, term);
            return;
        }
        if (found.Matches > 1)
            throw Ambiguous(term, found);
        if (local is not null && (string?)local["Id"] is { } localId && localId != found.Network.Id)
        {
            if (localId == term)
            {
                await context.ForwardAsync();
                return;
            }
            if (found.ByName && (string?)local["Name"] == term)
                throw new ApiException(400, $"network {term} is ambiguous (2 matches found based on name)");
        }
        await swarm.CallAsync<Wire.RemoveNetworkResponse>(new Wire.RemoveNetworkRequest { NetworkId = found.Network.Id }, context);
        context.WriteStatus(204);
    }

    private Types.NetworkStatus? StatusOf(ApiContext context, Wire.Network network) => swarm.Read(context, state => AddressUse.Subnets(state, network)) is { Count: > 0 } subnets
        ? new() { IPAM = new() { Subnets = subnets.ToDictionary(subnet => subnet.Subnet, subnet => new Types.SubnetStatus { IPsInUse = subnet.InUse, DynamicIPsAvailable = subnet.Free }) } }
        : null;

    /// <summary>Finds a network of the cluster by its full id, else by its name, else by the beginning of its id; null when none matches.</summary>
    /// <param name="scope">If this is not "swarm", names such as host and bridge mean the engine's own networks.</param>
    private Found? FindInSwarm(ApiContext context, string term, string scope = "")
    {
        if (swarm.Store is null)
            return null;
        var networks = swarm.Read(context, state => state.Networks.Values.ToList());
        networks.RemoveAll(n => n.IsPredefined() && context.MayUseEngine && scope != "swarm" && !n.Id.StartsWith(term, StringComparison.Ordinal));
        if (networks.Find(n => n.Id == term) is { } byId)
            return new Found(byId, ByName: false, 1);
        var named = networks.FindAll(n => n.Spec.Annotations?.Name == term);
        if (named.Count > 0)
            return new Found(named[0], ByName: true, named.Count);
        var begins = networks.FindAll(n => n.Id.StartsWith(term, StringComparison.Ordinal));
        return begins.Count > 0 ? new Found(begins[0], ByName: false, begins.Count) : null;
    }

    /// <summary>Returns the engine's network with this name or id; null when there is none.</summary>
    private static async Task<JsonNode?> LocalAsync(ApiContext context, string term)
    {
        if (!context.Engine.IsConfigured)
            return null;
        using var request = new HttpRequestMessage(HttpMethod.Get, EngineHandler.UriOf($"/networks/{Uri.EscapeDataString(term)}"));
        try
        {
            var answer = await context.Engine.SendAsync(request, cancellationToken: context.Aborted);
            return answer.IsSuccess ? answer.Json : null;
        }
        catch (EngineUnavailableException)
        {
            // The cluster's networks can be changed without the engine.
            return null;
        }
    }

    private static Task ForwardOrRefuseAsync(ApiContext context, string term) =>
        context.Engine.IsConfigured ? context.ForwardAsync() : throw new ApiException(404, $"network {term} not found");

    private static ApiException NameTaken(string name) => new(409, $"network with name {name} already exists");

    private static ApiException Ambiguous(string term, Found found) =>
        new(400, $"network {term} is ambiguous ({found.Matches} matches found based on {(found.ByName ? "name" : "ID prefix")})");

    private sealed record Found(Wire.Network Network, bool ByName, int Matches);
}
