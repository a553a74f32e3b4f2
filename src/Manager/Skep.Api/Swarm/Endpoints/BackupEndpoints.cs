using Microsoft.AspNetCore.Http.Features;

namespace Skep.Api.Swarm.Endpoints;

/// <summary>
/// /skep/backup, which stock does not have: the complete cluster, with the root CA's key and all secrets. This gives no new rights, because a client of the Docker API
/// has root's rights on this host and can read them there.
/// </summary>
internal sealed class BackupEndpoints(SwarmAccess swarm, IBackups backups) : IDisposable
{
    // Only one backup runs at a time, because a slow client holds a thread and the memory of an old state.
    private readonly SemaphoreSlim _one = new(1, 1);

    /// <param name="fresh">Routes that first wait for all changes that were acknowledged before the call.</param>
    public void Map(ApiRoutes fresh) => fresh.Map("GET", "/skep/backup", BackUpAsync);

    public void Dispose() => _one.Dispose();

    private async Task BackUpAsync(ApiContext context)
    {
        var manager = swarm.Manager;
        if (swarm.Store?.Read(state => state.Cluster) is null)
            throw new ApiException(503, SwarmAccess.Preparing);
        if (!await _one.WaitAsync(TimeSpan.Zero, context.Aborted))
            throw new ApiException(503, "another backup is in progress: try again when it has finished");
        try
        {
            context.Http.Features.Get<IHttpBodyControlFeature>()!.AllowSynchronousIO = true;
            var output = await context.StartStreamAsync("application/vnd.skep.backup");
            await Task.Run(() => backups.Write(manager, output), context.Aborted);
        }
        finally
        {
            _one.Release();
        }
    }
}
