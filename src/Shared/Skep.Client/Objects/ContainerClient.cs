using System.Text.Json.Nodes;

namespace Skep.Client.Objects;

/// <summary>The containers of one engine.</summary>
public sealed class ContainerClient(DockerApi api)
{
    public Task<IReadOnlyList<Types.ContainerSummary>> ListRunningAsync(CancellationToken cancellation, params Filter[] filters) =>
        api.ListAsync<Types.ContainerSummary>("/containers/json", cancellation, filters);

    /// <summary>Includes those that have stopped.</summary>
    public Task<IReadOnlyList<Types.ContainerSummary>> ListAsync(CancellationToken cancellation, params Filter[] filters) =>
        api.ListAsync<Types.ContainerSummary>("/containers/json?all=1", cancellation, filters);

    public Task<Types.Container> GetAsync(string id, CancellationToken cancellation) =>
        api.ReadAsync<Types.Container>($"{PathOf(id)}/json", cancellation);

    /// <summary>With all fields, also those that Skep has no type for.</summary>
    public Task<JsonNode> GetJsonAsync(string id, CancellationToken cancellation) => api.GetAsync($"{PathOf(id)}/json", cancellation);

    public Task<Types.Stats> StatsAsync(string id, CancellationToken cancellation) =>
        api.ReadAsync<Types.Stats>($"{PathOf(id)}/stats?stream=false", cancellation);

    /// <returns>The ID of the exec, which has not started yet.</returns>
    public Task<string> CreateExecAsync<TRequest>(string id, TRequest request, CancellationToken cancellation) =>
        api.CreateAsync($"{PathOf(id)}/exec", request, cancellation);

    public Task StopAsync(string id, TimeSpan grace, CancellationToken cancellation) =>
        api.PostAsync($"{PathOf(id)}/stop?t={(long)grace.TotalSeconds}", cancellation);

    public Task EnsureDeletedAsync(string id, CancellationToken cancellation) => api.EnsureDeletedAsync(PathOf(id), cancellation);

    private static string PathOf(string id) => $"/containers/{Uri.EscapeDataString(id)}";
}
