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
/// <param name="host">The address of the cluster's API; null for docker's own choice.</param>
internal sealed class HelperTunnel(DeployContext context, string? host, string image, string network)
{
    private const int MaxAttempts = 5;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The engine may have to pull the image.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);

    private readonly string _name = $"{VolumeProgram.Stack}_tunnel-{context.NewId()}";
    private readonly DockerEndpoint _manager = context.Api.Endpoint ?? DockerEndpoint.Find(host);

    /// <summary>Starts the container, which ends when the stream is disposed. It is usable after <see cref="JoinAsync"/>.</summary>
    public ProcessStream Open(string helper) => DockerStream.Open(_manager, "run", "-i", "--rm", "--name", _name,
        "--network", "none", "--log-driver", "none", "--read-only", "--cap-drop", "ALL", image, "volume", "connect", "--to", helper);

    /// <summary>Returns early if docker run has failed. The stream then reports why.</summary>
    public async Task JoinAsync(ProcessStream stream, CancellationToken cancellation)
    {
        if (!await WaitUntilRunningAsync(stream, cancellation))
            return;
        // It is not cancelled, because a container that ends while it joins leaks its address too.
        await context.Api.Networks.DisconnectAsync("none", _name, force: false, CancellationToken.None);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await context.Api.Networks.ConnectAsync(network, _name, endpoint: null, CancellationToken.None);
                return;
            }
            catch (DockerException) when (attempt < MaxAttempts)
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
            if (await context.Api.Containers.ListRunningAsync(cancellation, Filter.Name(_name)) is [_, ..])
                return true;
            if (context.Api.Endpoint is { } current && current != _manager)
                throw new TunnelException($"{_manager.Address} stopped responding while the helper container started");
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
