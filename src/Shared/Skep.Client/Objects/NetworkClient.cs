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

    /// <returns>The new network's ID.</returns>
    public Task<string> CreateAsync(Types.NetworkCreateRequest request, CancellationToken cancellation) =>
        api.CreateAsync("/networks/create", request, cancellation);

    public Task DeleteAsync(string id, CancellationToken cancellation) => api.DeleteAsync(PathOf(id), cancellation);

    /// <summary>Deletes the network, unless it is gone already.</summary>
    public Task EnsureDeletedAsync(string id, CancellationToken cancellation) =>
        api.EnsureDeletedAsync(PathOf(id), cancellation);

    private static string PathOf(string id) => $"/networks/{Uri.EscapeDataString(id)}";
}
