namespace Skep.Client.Objects;

/// <summary>The volumes of one engine.</summary>
/// <param name="path">The path of their list.</param>
public sealed class VolumeClient(DockerApi api, string path)
{
    public async Task<List<Types.VolumeSummary>> ListAsync(CancellationToken cancellation, params Filter[] filters) =>
        (await api.ReadAsync<Types.VolumeListResponse>(Filter.AddTo(path, filters), cancellation)).Volumes;

    /// <returns>Null if there is no such volume.</returns>
    public Task<Types.VolumeSummary?> FindAsync(string name, CancellationToken cancellation) =>
        api.FindAsync<Types.VolumeSummary>(PathOf(name), cancellation);

    /// <param name="force">Through skepd, whether the stopped containers that hold it are removed too.</param>
    public Task DeleteAsync(string name, bool force, CancellationToken cancellation) =>
        api.DeleteAsync($"{PathOf(name)}?force={(force ? 1 : 0)}", cancellation);

    public Task EnsureDeletedAsync(string name, CancellationToken cancellation) => api.EnsureDeletedAsync(PathOf(name), cancellation);

    private string PathOf(string name) => $"{path}/{Uri.EscapeDataString(name)}";
}
