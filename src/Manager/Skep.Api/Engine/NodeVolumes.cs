using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Api.Engine;

/// <summary>The volumes of any node's engine. Both calls throw <see cref="ApiException"/> if it cannot be reached.</summary>
public interface INodeVolumes
{
    Task<IReadOnlyList<Types.VolumeSummary>> ListAsync(string nodeId, CancellationToken cancellation);

    /// <summary>Does nothing if the node lacks the volume.</summary>
    /// <param name="isDisposable">Whether a stopped container with the volume is removed too, by its labels.</param>
    /// <exception cref="ApiException">409: a container has the volume.</exception>
    Task RemoveAsync(
        string nodeId, string volume, Func<IReadOnlyDictionary<string, string>, bool> isDisposable,
        CancellationToken cancellation);
}

public sealed class NodeVolumes(IEngineTunnels tunnels) : INodeVolumes
{
    public async Task<IReadOnlyList<Types.VolumeSummary>> ListAsync(string nodeId, CancellationToken cancellation)
    {
        using var engine = new EngineClient(await tunnels.OpenAsync(nodeId, cancellation));
        return (await GetAsync<Types.VolumeListResponse>(engine, "/volumes", cancellation))?.Volumes ?? [];
    }

    public async Task RemoveAsync(
        string nodeId, string volume, Func<IReadOnlyDictionary<string, string>, bool> isDisposable,
        CancellationToken cancellation)
    {
        using var engine = new EngineClient(await tunnels.OpenAsync(nodeId, cancellation));
        var filters =
            new JsonObject { ["volume"] = new JsonArray(volume), ["status"] = new JsonArray("created", "exited", "dead") };
        var stopped = await GetAsync<IEnumerable<Types.ContainerSummary>>(
            engine, $"/containers/json?all=1&filters={Uri.EscapeDataString(filters.ToJsonString())}", cancellation);
        foreach (var container in (stopped ?? []).Where(container => isDisposable(container.Labels ?? [])))
            await DeleteAsync(engine, $"/containers/{Uri.EscapeDataString(container.Id)}", cancellation);
        await DeleteAsync(engine, $"/volumes/{Uri.EscapeDataString(volume)}", cancellation);
    }

    private static async Task<T?> GetAsync<T>(EngineClient engine, string path, CancellationToken cancellation) =>
        (await engine.GetJsonAsync(path, cancellationToken: cancellation)).Deserialize(GoJson.TypeOf<T>());

    private static async Task DeleteAsync(EngineClient engine, string path, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Delete, EngineHandler.UriOf(path));
        if (await engine.SendAsync(request, cancellationToken: cancellation) is { StatusCode: not 404 } answer)
            answer.EnsureSuccess();
    }
}
