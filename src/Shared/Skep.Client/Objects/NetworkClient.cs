using System.Text.Json.Nodes;

namespace Skep.Client.Objects;

/// <summary>The networks of the swarm and of the engine that answers. They have no version and no updates.</summary>
public sealed class NetworkClient(DockerApi api)
{
    public Task<IReadOnlyList<Types.NetworkResource>> ListAsync(CancellationToken cancellation, params Filter[] filters) =>
        api.ListAsync<Types.NetworkResource>("/networks", cancellation, filters);

    /// <param name="id">Its ID or its name.</param>
    public Task<Types.NetworkResource> GetAsync(string id, CancellationToken cancellation) =>
        api.ReadAsync<Types.NetworkResource>(PathOf(id), cancellation);

    /// <summary>Like <see cref="GetAsync"/>, but null if there is no such network.</summary>
    public Task<Types.NetworkResource?> FindAsync(string id, CancellationToken cancellation) =>
        api.FindAsync<Types.NetworkResource>(PathOf(id), cancellation);

    /// <summary>With all fields, also those that Skep has no type for.</summary>
    public Task<JsonNode> GetJsonAsync(string id, CancellationToken cancellation) => api.GetAsync(PathOf(id), cancellation);

    /// <returns>The new network's ID.</returns>
    public Task<string> CreateAsync(Types.NetworkCreateRequest request, CancellationToken cancellation) =>
        api.CreateAsync("/networks/create", request, cancellation, findId: async () =>
            (await ListAsync(cancellation, Filter.Name(request.Name))).FirstOrDefault(network => network.Name == request.Name
                && request.Labels?.Except(network.Labels ?? []).Any() != true)?.Id);

    public Task CreateFromJsonAsync(JsonNode request, CancellationToken cancellation) =>
        api.PostAsync("/networks/create", request, cancellation);

    /// <param name="endpoint">The container's settings in the network, such as its aliases.</param>
    public Task ConnectAsync(string id, string container, JsonNode? endpoint, CancellationToken cancellation) =>
        api.PostAsync($"{PathOf(id)}/connect", new JsonObject { ["Container"] = container, ["EndpointConfig"] = endpoint }, cancellation);

    public Task DisconnectAsync(string id, string container, bool force, CancellationToken cancellation) =>
        api.PostAsync($"{PathOf(id)}/disconnect", new JsonObject { ["Container"] = container, ["Force"] = force }, cancellation);

    public Task DeleteAsync(string id, CancellationToken cancellation) => api.DeleteAsync(PathOf(id), cancellation);

    /// <summary>Deletes the network, unless it is gone already.</summary>
    public Task EnsureDeletedAsync(string id, CancellationToken cancellation) =>
        api.EnsureDeletedAsync(PathOf(id), cancellation);

    private static string PathOf(string id) => $"/networks/{Uri.EscapeDataString(id)}";
}
