namespace Skep.Client;

/// <summary>
/// Ends a service whose Docker socket is no longer a manager's. A bind mount keeps the socket that the container started
/// with, so after a migration only a new container reaches the new manager.
/// </summary>
public sealed class ManagerSocketWatch(TimeProvider time)
{
    /// <summary>Longer than a restart of skepd, or a migration that leaves the socket as it is.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(15);

    private long? _lostAt;

    public void NoteSuccess() => _lostAt = null;

    /// <exception cref="CommandException">No manager has been behind the socket for a while.</exception>
    public void NoteFailure(CommandException failure)
    {
        ArgumentNullException.ThrowIfNull(failure);
        var isNoManager =
            failure is DockerConnectionException { IsRefused: true } or DockerException { Error: DockerError.NotManager };
        _lostAt = isNoManager ? _lostAt ?? time.GetTimestamp() : null;
        if (_lostAt is { } since && time.GetElapsedTime(since) >= GracePeriod)
            throw new CommandException($"exiting, so that a new task mounts the manager's current socket: {failure.Message}");
    }
}
