namespace Skep.Hosts;

/// <summary>
/// The containers that mount the previous manager's Docker socket. A bind mount keeps the socket that the container
/// started with, whoever has its path later.
/// </summary>
public static class SocketHolders
{
    /// <summary>The same for this host, in seconds since 1970; null if the engine has kept the path.</summary>
    public static long? TakenAtHere() => File.Exists("/run/docker-engine.sock") && File.Exists(HostFacts.SkepSocket)
        ? new DateTimeOffset(File.GetLastWriteTimeUtc(HostFacts.SkepSocket)).ToUnixTimeSeconds()
        : null;

    /// <param name="takenAt">When skepd took Docker's default socket path; null if the engine has kept it.</param>
    public static IEnumerable<Types.SocketHolder> Among(
        IEnumerable<Types.ContainerSummary> containers, long? takenAt, bool isAdoption) =>
        from container in containers
        let sources = container.Mounts?.Select(mount => mount.Source.Replace("/var/run/", "/run/", StringComparison.Ordinal)) ?? []
        let hasDefault = sources.Contains("/run/docker.sock")
        let hasSkepd = sources.Contains(HostFacts.SkepSocket) || (hasDefault && container.Created > takenAt)
        where isAdoption ? hasDefault && !hasSkepd : hasSkepd
        let service = container.Labels?.GetValueOrDefault("com.docker.swarm.service.name") ?? ""
        let name = container.Names?.FirstOrDefault()?.TrimStart('/') ?? container.Id
        let isOwn = service is Routes.EdgeNames.Control or VolumeLabels.Scheduler
        let needsOtherMount = isAdoption ? takenAt is null : sources.Contains(HostFacts.SkepSocket)
        orderby name
        select new Types.SocketHolder
        {
            Container = name,
            Service = service,
            Automatic = isOwn && !needsOtherMount,
            Remedy = needsOtherMount ? $"mount {(isAdoption ? HostFacts.SkepSocket : HostFacts.EngineSocket)} instead"
                : service.Length > 0 ? $"docker service update --force {service}"
                : $"docker restart {name}",
        };

    /// <inheritdoc cref="Among"/>
    public static async Task<List<Types.SocketHolder>> FindAsync(
        DockerApi api, long? takenAt, bool isAdoption, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        return [.. Among(await api.Containers.ListRunningAsync(cancellation), takenAt, isAdoption)];
    }

    /// <summary>
    /// Stops the tasks of Skep's own services, which the new manager then replaces. Those of release 0.2.0 do not exit by
    /// themselves when they lose their manager.
    /// </summary>
    public static async Task RestartOwnAsync(DockerApi api, IEnumerable<Types.SocketHolder> holders, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        foreach (var holder in holders.Where(holder => holder.Automatic))
        {
            try
            {
                await api.Containers.StopAsync(holder.Container, TimeSpan.FromSeconds(10), cancellation);
            }
            catch (CommandException e)
            {
                // Unless it has ended already, it is left to the operator. The migration itself has worked.
                holder.Automatic = e is DockerException { Status: 304 or 404 };
            }
        }
    }
}
