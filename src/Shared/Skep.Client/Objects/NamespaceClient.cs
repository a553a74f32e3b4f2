using System.Text.Json.Nodes;

namespace Skep.Client.Objects;

/// <summary>The cluster's namespaces, which only skepd has.</summary>
public sealed class NamespaceClient(DockerApi api) : ObjectReader<Types.ClusterNamespace>(api, "/skep/namespaces")
{
    public Task CreateAsync(Types.NamespaceSpec spec, CancellationToken cancellation) =>
        Api.CreateAsync($"{Path}/create", spec, cancellation, findId: async () => (await FindAsync(spec.Name, cancellation))?.ID);

    public async Task UpdateAsync(Types.ClusterNamespace changed, CancellationToken cancellation)
    {
        async Task<JsonNode> ReadSpecAsync() => SpecChange.JsonOf((await GetAsync(changed.ID, cancellation)).Spec);
        var spec = SpecChange.JsonOf(changed.Spec);
        var change = new SpecChange(await ReadSpecAsync(), spec);
        await Api.ReplaceAsync(
            $"{PathOf(changed.ID)}/update?version={changed.Version.Index}", spec,
            async () => change.IsIn(await ReadSpecAsync()), cancellation);
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => Api.DeleteAsync(PathOf(name), cancellation);
}
