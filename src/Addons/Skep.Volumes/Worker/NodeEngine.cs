using Skep.View;
using Skep.Volumes.Helpers;

namespace Skep.Volumes.Worker;

/// <summary>What a helper asks of the engine of its own node.</summary>
internal static class NodeEngine
{
    /// <summary>So many bytes of a hook's errors are reported.</summary>
    private const int MaxErrorLength = 300;

    private const string TaskLabel = "com.docker.swarm.task.id";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan HelperEndTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs a hook as docker exec does. Engines cannot stop it, so it may outlast its timeout.</summary>
    /// <exception cref="IOException">It fails.</exception>
    public static async Task RunAsync(HelperRequest.RunHook hook)
    {
        using var limit = new CancellationTokenSource(hook.Timeout);
        try
        {
            using var engine = Connect();
            var label = Filter.Label("com.docker.swarm.service.id", hook.ServiceId);
            if (await engine.Containers.ListRunningAsync(limit.Token, label) is not [var container, ..])
                throw new CommandException("no container of the service runs");
            var exec = new Types.ExecConfig { AttachStderr = true, Cmd = [.. hook.Command] };
            var command = await engine.Containers.CreateExecAsync(container.Id, exec, limit.Token);
            byte[] errors = [];
            await using (var output = await command.StartAsync(limit.Token))
            {
                await foreach (var (_, part) in LogStream.ReadFramesAsync(output, limit.Token))
                    errors = [.. errors.Concat(part).TakeLast(MaxErrorLength)];
            }
            int? code;
            var poller = new Poller(TimeProvider.System) { Interval = PollInterval };
            while ((code = await command.ExitCodeAsync(limit.Token)) is null)
                await poller.NextAsync(limit.Token);
            if (code != 0)
                throw new CommandException($"exit code {code}. {Encoding.UTF8.GetString(errors)}".Trim());
        }
        catch (Exception e) when (e is CommandException or OperationCanceledException)
        {
            throw new IOException(limit.IsCancellationRequested
                ? $"{hook.Title} timed out after {Quantities.Time(hook.Timeout.Ticks * TimeSpan.NanosecondsPerTick)}. See x-backup's timeout"
                : $"{hook.Title} failed: {e.Message}");
        }
    }

    /// <returns>False if there is no such volume.</returns>
    /// <exception cref="CommandException">A container uses it.</exception>
    public static async Task<bool> RemoveVolumeAsync(string volume, string? project = null)
    {
        using var engine = Connect();
        if (await engine.Volumes.FindAsync(volume, CancellationToken.None) is not { } found)
            return false;
        if (project is not null && !Planning.Projects.ProjectVolume.IsCreatedBy(project, found.Labels))
            throw new CommandException(
                $"that copy was not created by {project}. If nothing needs it: skep volume rm {volume} --node NODE");
        // Swarm leaves the containers of its last tasks, and they hold the volume.
        var users = await engine.Containers.ListAsync(CancellationToken.None, Filter.Volume(volume));
        // The helper that has just read the copy may still be ending.
        for (var poller = new Poller(TimeProvider.System, HelperEndTimeout); users.Any(IsHelper) && !poller.HasTimedOut;)
        {
            await poller.NextAsync(CancellationToken.None);
            users = await engine.Containers.ListAsync(CancellationToken.None, Filter.Volume(volume));
        }
        bool IsEndedTask(Types.ContainerSummary container) =>
            container.State is "exited" or "dead" && container.Labels?.ContainsKey(TaskLabel) == true;
        if (users.FirstOrDefault(container => !IsEndedTask(container)) is { } user)
            throw new CommandException($"the container {user.Names?[0].TrimStart('/')} uses {volume}. Remove the container first");
        foreach (var container in users)
            await engine.Containers.EnsureDeletedAsync(container.Id, CancellationToken.None);
        // An engine stops listing a container that it removes before it releases the container's volumes.
        for (var poller = new Poller(TimeProvider.System, HelperEndTimeout); ; await poller.NextAsync(CancellationToken.None))
        {
            try
            {
                await engine.Volumes.EnsureDeletedAsync(volume, CancellationToken.None);
                return true;
            }
            catch (DockerException e) when (e.IsInUse && !poller.HasTimedOut)
            {
                // The next attempt finds it free.
            }
        }
    }

    /// <inheritdoc cref="HelperRequest.ListWriters"/>
    public static async Task<string[]> WritersOfAsync(string volume)
    {
        using var engine = Connect();
        var folder = SavedFolder.Parse(volume);
        Filter[] filters = folder is null ? [Filter.Volume(volume)] : [];
        bool Reaches(Types.MountPoint mount) => folder?.Overlaps(mount.Source) ?? mount.Name == volume;
        return
        [
            .. from container in await engine.Containers.ListRunningAsync(CancellationToken.None, filters)
               where container.Labels?.ContainsKey(TaskLabel) != true
               where container.Mounts?.Exists(mount => mount.RW && Reaches(mount)) == true
               select container.Names?[0].TrimStart('/') ?? container.Id,
        ];
    }

    /// <inheritdoc cref="HelperRequest.FindFiles"/>
    public static async Task<string[]> FindAsync(HelperRequest.FindFiles request)
    {
        using var engine = Connect();
        return await Databases.Journals.InContainersAsync(engine, request.ServiceId, request.Paths, CancellationToken.None);
    }

    public static bool IsHelper(Types.ContainerSummary container) =>
        container.Names?[0].StartsWith($"/{HelperLeftovers.NamePrefix}", StringComparison.Ordinal) == true;

    public static DockerApi Connect() => DockerApi.Connect($"unix://{VolumeProgram.UsualSocket}");
}
