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
        Api.CreateAsync($"{Path}/create", spec, cancellation, DockerApi.HeaderOf(credentials), async () =>
            await FindByNameAsync(spec.Name, cancellation) is { } found && Has(found, new(null, SpecChange.JsonOf(spec)))
                ? found.ID
                : null);

    /// <summary>Changes the current spec, and again if another writer was faster. Unknown fields are kept.</summary>
    public Task UpdateAsync(
        string id, Action<TSpec> change, CancellationToken cancellation, RegistryCredentials? credentials = null) =>
        Api.UpdateAsync(PathOf(id), change, cancellation, header: DockerApi.HeaderOf(credentials));

    /// <summary>Replaces the spec, or fails with <see cref="DockerError.OutOfSequence"/> if the version is old.</summary>
    /// <param name="present">As it was read.</param>
    public Task ReplaceAsync(T present, TSpec spec, CancellationToken cancellation, RegistryCredentials? credentials = null) =>
        ReplaceAsync(present, spec, query: "", credentials, cancellation);

    /// <summary>The same, but skepd refuses a secret whose data differs.</summary>
    public Task ReplaceLabelsAsync(T present, TSpec spec, CancellationToken cancellation) =>
        ReplaceAsync(present, spec, "&onlyLabels=1", credentials: null, cancellation);

    public Task DeleteAsync(string id, CancellationToken cancellation) => Api.DeleteAsync(PathOf(id), cancellation);

    /// <summary>Deletes the object, unless it is gone already.</summary>
    public Task EnsureDeletedAsync(string id, CancellationToken cancellation) =>
        Api.EnsureDeletedAsync(PathOf(id), cancellation);

    private Task ReplaceAsync(T present, TSpec spec, string query, RegistryCredentials? credentials, CancellationToken cancellation)
    {
        var sent = SpecChange.JsonOf(spec);
        async Task<bool> IsDoneAsync() =>
            await FindAsync(present.ID, cancellation) is { } now && Has(now, new(SpecChange.JsonOf(specOf(present)), sent));
        var path = $"{PathOf(present.ID)}/update?version={present.Version.Index}{query}";
        return Api.ReplaceAsync(path, sent, IsDoneAsync, cancellation, DockerApi.HeaderOf(credentials));
    }

    private bool Has(T stored, SpecChange change) => change.IsIn(SpecChange.JsonOf(specOf(stored)));
}
