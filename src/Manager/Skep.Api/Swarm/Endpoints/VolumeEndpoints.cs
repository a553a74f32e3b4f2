using System.Text.Json;
using System.Text.Json.Nodes;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>/volumes: they are the engine's, but what concerns those of the whole cluster is refused here. The engine would say that it is no manager.</summary>
internal sealed class VolumeEndpoints(SwarmAccess swarm)
{
    public const string NoClusterVolumes =
        "skepd has no cluster volumes (CSI). Use a volume on shared storage, such as --opt type=nfs, or a local "
        + "volume: 'skep volume move' moves it, 'x-backup: daily' backs it up, and 'skep node recover' restores it";

    public void Map(ApiRoutes routes) => routes
        .Map("POST", "/volumes/create", CreateAsync)
        .Map("PUT", "/volumes/{name}", UpdateAsync);

    /// <summary>Only volumes of the whole cluster can be changed, and there are none.</summary>
    private Task UpdateAsync(ApiContext context) => swarm.Store is null ? context.ForwardAsync() : throw new ApiException(404, $"volume {context["name"]} not found");

    private async Task CreateAsync(ApiContext context)
    {
        if (swarm.Store is not null)
        {
            var body = await BufferedBody.ReadAsync(context);
            if (await IsForClusterAsync(context))
                throw new ApiException(501, NoClusterVolumes);
            body.Rewind();
        }
        await context.ForwardAsync();
    }

    /// <summary>A body that cannot be read is the engine's to refuse.</summary>
    private static async Task<bool> IsForClusterAsync(ApiContext context)
    {
        try
        {
            return await JsonNode.ParseAsync(context.Http.Request.Body, cancellationToken: context.Aborted) is JsonObject create && create["ClusterVolumeSpec"] is not null;
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            return false;
        }
    }
}
