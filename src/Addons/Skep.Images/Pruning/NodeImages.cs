namespace Skep.Images.Pruning;

/// <summary>The part of <see cref="ImagePruning"/> that runs on each node.</summary>
public static class NodeImages
{
    /// <summary>Removes the expired images that no container uses, not even a stopped one.</summary>
    /// <param name="removed">Gets a name of each.</param>
    public static async Task PruneAsync(
        DockerApi engine, ImageRetention retention, bool isDryRun, Action<string> removed, CancellationToken cancellation)
    {
        var used = (await engine.Containers.ListAsync(cancellation)).Select(container => container.ImageID).ToHashSet();
        foreach (var image in await engine.Images.ListAsync(cancellation))
        {
            List<string> names = [.. NamesIn(image.RepoTags).Union(NamesIn(image.RepoDigests))];
            if (used.Contains(image.Id) || !retention.IsExpired(names))
                continue;
            try
            {
                foreach (var name in isDryRun ? [] : names)
                    await engine.Images.EnsureDeletedAsync(name, cancellation);
                removed(names[0]);
            }
            catch (DockerException e) when (e.Status == 409)
            {
                // A container or another image has begun to use it.
            }
        }
    }

    private static IEnumerable<string> NamesIn(List<string>? list) =>
        (list ?? []).Where(name => !name.StartsWith("<none>", StringComparison.Ordinal));
}
