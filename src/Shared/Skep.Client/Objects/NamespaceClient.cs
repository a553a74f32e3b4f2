namespace Skep.Client.Objects;

/// <summary>The cluster's namespaces, which only skepd has.</summary>
public sealed class NamespaceClient(DockerApi api) : ObjectReader<Types.ClusterNamespace>(api, "/skep/namespaces")
{
    public Task CreateAsync(Types.NamespaceSpec spec, CancellationToken cancellation) =>
        Api.CreateAsync($"{Path}/create", spec, cancellation);

    public Task UpdateAsync(Types.ClusterNamespace changed, CancellationToken cancellation) =>
        Api.SendAsync($"{PathOf(changed.ID)}/update?version={changed.Version.Index}", changed.Spec, cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => Api.DeleteAsync(PathOf(name), cancellation);
}
