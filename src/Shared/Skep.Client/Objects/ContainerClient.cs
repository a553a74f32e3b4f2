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

    /// <summary>Like <see cref="ImageClient.ConfigAsync"/>, for users whom skepd shows only their own containers.</summary>
    public async Task<JsonNode?> ImageConfigAsync(string id, CancellationToken cancellation) =>
        (await api.GetAsync($"{PathOf(id)}/image", cancellation))["Config"];

    /// <returns>The new container's ID.</returns>
    public Task<string> CreateAsync(JsonNode config, CancellationToken cancellation) =>
        api.CreateAsync("/containers/create", config, cancellation);

    /// <summary>Connects to its standard streams.</summary>
    public Task<Stream> AttachAsync(string id, CancellationToken cancellation) =>
        api.AttachAsync($"{PathOf(id)}/attach?stream=1&stdin=1&stdout=1&stderr=1", cancellation);

    /// <returns>The command, which has not started yet.</returns>
    public async Task<ExecClient> CreateExecAsync<TRequest>(string id, TRequest request, CancellationToken cancellation) =>
        new(api, await api.CreateAsync($"{PathOf(id)}/exec", request, cancellation));

    public Task SetRestartPolicyAsync(string id, JsonNode policy, CancellationToken cancellation) =>
        api.PostAsync($"{PathOf(id)}/update", new JsonObject { ["RestartPolicy"] = policy }, cancellation);

    public Task StartAsync(string id, CancellationToken cancellation) => api.PostAsync($"{PathOf(id)}/start", cancellation);

    /// <summary>Starts or stops a container. Other requests time out, but a database may have minutes to stop.</summary>
    public async Task SetRunningAsync(string id, bool isRunning, CancellationToken cancellation)
    {
        try
        {
            using var nothing = new ByteArrayContent([]);
            await api.UploadAsync($"{PathOf(id)}/{(isRunning ? "start" : "stop")}", nothing, cancellation);
        }
        catch (DockerException e) when (e.Status == 304)
        {
            // It is in that state already.
        }
    }

    public Task StopAsync(string id, TimeSpan grace, CancellationToken cancellation) =>
        api.PostAsync($"{PathOf(id)}/stop?t={(long)grace.TotalSeconds}", cancellation);

    public Task EnsureDeletedAsync(string id, CancellationToken cancellation, bool force = false) =>
        api.EnsureDeletedAsync(PathOf(id) + (force ? "?force=1" : ""), cancellation);

    private static string PathOf(string id) => $"/containers/{Uri.EscapeDataString(id)}";
}
