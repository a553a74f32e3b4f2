using System.Text.Json.Nodes;

namespace Skep.Images.Pruning;

/// <summary>The part of <see cref="ImagePruning"/> that runs on each node.</summary>
public static class NodeImages
{
    /// <summary>Removes the expired images that no container uses, not even a stopped one.</summary>
    /// <param name="removed">Gets a name of each.</param>
    public static async Task PruneAsync(
        DockerApi engine, ImageRetention retention, bool isDryRun, Action<string> removed, CancellationToken cancellation)
    {
        var containers = await engine.GetAsync("/containers/json?all=1", cancellation);
        var used = containers.AsArray().Select(container => (string?)container?["ImageID"]).ToHashSet();
        foreach (var image in (await engine.GetAsync("/images/json", cancellation)).AsArray().OfType<JsonNode>())
        {
            List<string> names = [.. NamesIn(image["RepoTags"]).Union(NamesIn(image["RepoDigests"]))];
            if (used.Contains((string?)image["Id"]) || !retention.IsExpired(names))
                continue;
            try
            {
                foreach (var name in isDryRun ? [] : names)
                    await engine.EnsureDeletedAsync($"/images/{name}", cancellation);
                removed(names[0]);
            }
            catch (DockerException e) when (e.Status == 409)
            {
                // A container or another image has begun to use it.
            }
        }
    }

    private static IEnumerable<string> NamesIn(JsonNode? list) =>
        (list as JsonArray ?? []).Select(name => $"{name}").Where(name => !name.StartsWith("<none>", StringComparison.Ordinal));
}
