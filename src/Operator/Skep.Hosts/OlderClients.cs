namespace Skep.Hosts;

/// <summary>The containers that mount docker's usual socket, and have run since before skepd answered there. The kernel keeps the socket that they found when they started.</summary>
public static class OlderClients
{
    /// <param name="since">When skepd began to answer there, in seconds since 1970.</param>
    /// <returns>What is to be done about them; empty if there are none.</returns>
    public static async Task<string> FindAsync(DockerApi api, long since, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        var names = (await api.ListAsync<Types.ContainerSummary>("/containers/json", cancellation))
            .Where(container => container.Created < since && container.Mounts?.Exists(mount => mount.Source is "/var/run/docker.sock" or "/run/docker.sock") == true)
            .SelectMany(container => container.Names?.Take(1) ?? [], (_, name) => name.TrimStart('/')).Order(StringComparer.Ordinal).ToList();
        return names.Count == 0 ? ""
            : "These containers mounted the Docker socket before skepd was installed, and reach only the engine until "
            + $"they are restarted: {string.Join(", ", names)}";
    }
}
