namespace Skep.Client.Objects;

public sealed class NodeClient(DockerApi api) : ObjectReader<Types.Node>(api, "/nodes")
{
    /// <inheritdoc cref="ObjectClient{T, TSpec}.UpdateAsync"/>
    public Task UpdateAsync(string id, Action<Types.NodeSpec> change, CancellationToken cancellation) =>
        Api.UpdateAsync(PathOf(id), change, cancellation);

    /// <summary>Removes a node even if it is not down, unless it is gone already.</summary>
    public Task ForceRemoveAsync(string id, CancellationToken cancellation) =>
        Api.EnsureDeletedAsync($"{PathOf(id)}?force=1", cancellation);
}
