namespace Skep.Client.Objects;

/// <summary>Reads and writes one kind of the swarm's objects.</summary>
public class ObjectClient<T, TSpec>(DockerApi api, string path, Func<T, TSpec> specOf) : ObjectReader<T>(api, path)
    where T : Types.StoredObject
    where TSpec : Types.AnnotatedSpec
{
    /// <summary>The object of exactly this name; null if there is none.</summary>
    /// <remarks>A list, because stock managers log an error for each object that is not found.</remarks>
    public async Task<T?> FindByNameAsync(string name, CancellationToken cancellation) =>
        (await ListAsync(cancellation, Filter.Name(name))).FirstOrDefault(found => specOf(found).Name == name);

    /// <param name="credentials">For the registry of a service's image.</param>
    /// <returns>The new object's ID.</returns>
    public Task<string> CreateAsync(TSpec spec, CancellationToken cancellation, RegistryCredentials? credentials = null) =>
        Api.CreateAsync($"{Path}/create", spec, cancellation, DockerApi.HeaderOf(credentials));

    /// <summary>Changes the current spec, and again if another writer was faster. Unknown fields are kept.</summary>
    public Task UpdateAsync(
        string id, Action<TSpec> change, CancellationToken cancellation, RegistryCredentials? credentials = null) =>
        Api.UpdateAsync(PathOf(id), change, cancellation, header: DockerApi.HeaderOf(credentials));

    /// <summary>Replaces the spec, or fails with <see cref="DockerError.OutOfSequence"/> if the version is old.</summary>
    public Task ReplaceAsync(
        string id, ulong version, TSpec spec, CancellationToken cancellation, RegistryCredentials? credentials = null) =>
        Api.SendAsync($"{PathOf(id)}/update?version={version}", spec, cancellation, DockerApi.HeaderOf(credentials));

    /// <summary>Like <see cref="ReplaceAsync"/>, but skepd refuses a secret whose data differs.</summary>
    public Task ReplaceLabelsAsync(string id, ulong version, TSpec spec, CancellationToken cancellation) =>
        Api.SendAsync($"{PathOf(id)}/update?version={version}&onlyLabels=1", spec, cancellation);

    public Task DeleteAsync(string id, CancellationToken cancellation) => Api.DeleteAsync(PathOf(id), cancellation);

    /// <summary>Deletes the object, unless it is gone already.</summary>
    public Task EnsureDeletedAsync(string id, CancellationToken cancellation) =>
        Api.EnsureDeletedAsync(PathOf(id), cancellation);
}
