namespace Skep.Client.Objects;

/// <summary>Reads one kind of the swarm's objects. See <see cref="DockerApi"/> for the exceptions.</summary>
/// <param name="path">The path of their list, such as /tasks.</param>
public class ObjectReader<T>(DockerApi api, string path)
    where T : Types.StoredObject
{
    /// <summary>Keeps a request's URL short enough for proxies.</summary>
    private const int MaxFilters = 100;

    protected DockerApi Api => api;

    protected string Path => path;

    public virtual Task<IReadOnlyList<T>> ListAsync(CancellationToken cancellation, params Filter[] filters) =>
        api.ListAsync<T>(path, cancellation, filters);

    /// <summary>Lists the objects that match the filter for any of the values; none if there are no values.</summary>
    public async Task<IReadOnlyList<T>> ListAnyAsync(
        Func<string, Filter> filter, IEnumerable<string> values, CancellationToken cancellation)
    {
        var found = new List<T>();
        foreach (var filters in values.Distinct().Select(filter).Chunk(MaxFilters))
            found.AddRange(await api.ListAsync<T>(path, cancellation, filters));
        return [.. found.DistinctBy(one => one.ID)];
    }

    /// <summary>The JSON of all objects, for a list that is too large for memory.</summary>
    public Task<Stream> OpenListAsync(CancellationToken cancellation) => api.FollowAsync(path, cancellation);

    /// <param name="id">Its ID, the start of its ID, or its name.</param>
    public Task<T> GetAsync(string id, CancellationToken cancellation) => api.ReadAsync<T>(PathOf(id), cancellation);

    /// <summary>Like <see cref="GetAsync"/>, but null if there is no such object.</summary>
    public Task<T?> FindAsync(string id, CancellationToken cancellation) => api.FindAsync<T>(PathOf(id), cancellation);

    protected string PathOf(string id) => $"{path}/{Uri.EscapeDataString(id)}";
}
