using Skep.Stacks.Engine;

namespace Skep.Volumes.Helpers;

/// <summary>
/// A container on the manager's node that connects its standard streams to a helper, so that a command needs only the
/// Docker API.
/// </summary>
/// <remarks>
/// It joins the helpers' network after it has started. An engine removes a network with its last task, even while a
/// container is joining. If that fails the container's start, its address stays allocated until the engine restarts,
/// and the network cannot be removed. A running container can try again, which releases the address.
/// </remarks>
/// <param name="manager">The one whose engine runs it.</param>
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
internal sealed class HelperTunnel(DeployContext context, ManagerWatch manager, string? host, string image, string network)
{
    private const int MaxAttempts = 5;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The engine may have to pull the image.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);

    private readonly string _name = $"{VolumeProgram.Stack}_tunnel-{context.NewId()}";
    private readonly DockerApi _engine = manager.Api;
    private ProcessStream? _process;

    /// <summary>Starts the container, which ends when the stream is disposed. It is usable after <see cref="JoinAsync"/>.</summary>
    public Stream Open(string helper)
    {
        _process = DockerStream.Open(_engine.Endpoint ?? DockerEndpoint.Find(host), "run", "-i", "--rm", "--name", _name,
            "--network", "none", "--log-driver", "none", "--read-only", "--cap-drop", "ALL", image, "volume", "connect", "--to", helper);
        return manager.Guard(_process);
    }

    /// <summary>Returns early if docker run has failed. The stream then reports why.</summary>
    public async Task JoinAsync(CancellationToken cancellation)
    {
        if (!await WaitUntilRunningAsync(_process!, cancellation))
            return;
        // It is not cancelled, because a container that ends while it joins leaks its address too.
        await _engine.Networks.DisconnectAsync("none", _name, force: false, CancellationToken.None);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await _engine.Networks.ConnectAsync(network, _name, endpoint: null, CancellationToken.None);
                return;
            }
            catch (DockerException e) when (attempt < MaxAttempts && !RetryPolicy.IsOutage(e))
            {
                await Task.Delay(PollInterval * attempt, context.Clock, CancellationToken.None);
            }
        }
    }

    private async Task<bool> WaitUntilRunningAsync(ProcessStream stream, CancellationToken cancellation)
    {
        var poller = new Poller(context.Clock, StartTimeout) { Interval = PollInterval };
        for (; !stream.HasExited; await poller.NextAsync(cancellation))
        {
            if (await _engine.Containers.ListRunningAsync(cancellation, Filter.Name(_name)) is [_, ..])
                return true;
            if (poller.HasTimedOut)
            {
                throw new CommandException($"the helper container {_name} does not start on the manager's node. "
                    + "See: skep doctor");
            }
        }
        return false;
    }
}

/// <summary>The tunnel has ended before the helper answered.</summary>
internal sealed class TunnelException(string message) : CommandException(message);
