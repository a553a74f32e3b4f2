namespace Skep.Client.Objects;

public sealed class NodeClient(DockerApi api) : ObjectReader<Types.Node>(api, "/nodes")
{
    /// <summary>Lists the trusted nodes. No data, helper, firewall rule or connection may go to the others.</summary>
    public override async Task<IReadOnlyList<Types.Node>> ListAsync(CancellationToken cancellation, params Filter[] filters) =>
        [.. (await ListAllAsync(cancellation, filters)).Where(node => node.IsTrusted())];

    /// <summary>Also lists the nodes that are untrusted, or await approval.</summary>
    public Task<IReadOnlyList<Types.Node>> ListAllAsync(CancellationToken cancellation, params Filter[] filters) =>
        base.ListAsync(cancellation, filters);

    /// <summary>A node's volumes, which skepd lists and deletes.</summary>
    public VolumeClient VolumesOf(string id) => new(Api, $"/skep{PathOf(id)}/volumes");

    public Task ApproveAsync(string id, CancellationToken cancellation) => Api.PostAsync($"/skep{PathOf(id)}/approve", cancellation);

    /// <inheritdoc cref="ObjectClient{T, TSpec}.UpdateAsync"/>
    public Task UpdateAsync(string id, Action<Types.NodeSpec> change, CancellationToken cancellation) =>
        Api.UpdateAsync(PathOf(id), change, cancellation);

    /// <summary>Removes a node even if it is not down, unless it is gone already.</summary>
    public Task ForceRemoveAsync(string id, CancellationToken cancellation) =>
        Api.EnsureDeletedAsync($"{PathOf(id)}?force=1", cancellation);
}
