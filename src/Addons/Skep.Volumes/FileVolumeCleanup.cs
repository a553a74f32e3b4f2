using Skep.Stacks;

namespace Skep.Volumes;

/// <summary>
/// Removes the volumes with former versions of a project's shipped folders. An engine refuses that while a container
/// has the volume, and a rollback fills it again.
/// </summary>
public static class FileVolumeCleanup
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>Runs <see cref="RemoveAsync"/> on all nodes. Those that miss it catch up the next time.</summary>
    public static async Task RunAsync(DockerApi api, VolumeProgram program, string project, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(program);
        ArgumentNullException.ThrowIfNull(api);
        var spec = program.Once(["volume", "prune-files", project], [program.SocketMount], new() { GlobalJob = new() });
        await using var job = await NodeJob.StartAsync(api, VolumeLabels.Stack, $"prune-{Guid.NewGuid():N}", spec, program.Credentials);
        await job.WaitAsync(_ => true, new(api, Timeout), cancellation);
    }

    /// <param name="engine">That of this node.</param>
    public static async Task RemoveAsync(DockerApi engine, string project, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(engine);
        var listed = await engine.Volumes.ListAsync(cancellation, Filter.Label(VolumeLabels.Files, project));
        foreach (var name in listed.Select(volume => volume.Name).Where(VolumeLabels.IsFiles))
        {
            try
            {
                await engine.Volumes.EnsureDeletedAsync(name, cancellation);
            }
            catch (DockerException e) when (e.Status == 409)
            {
                // It is in use.
            }
        }
    }
}
