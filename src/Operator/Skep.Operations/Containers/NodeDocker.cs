using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using Skep.Client;

namespace Skep.Operations.Containers;

/// <summary>
/// Runs this machine's docker command with the engine that runs a container, as if that engine were here. So docker itself takes care of terminals, signals, exit codes and
/// files. The command finds the engine behind a socket that only this user may open, and each connection goes on to the node.
/// </summary>
public static class NodeDocker
{
    /// <summary>docker exec ends with it, and without a word, when its manager goes down. So may the command itself.</summary>
    private const int LostConnection = 255;

    private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(2);

    /// <returns>The exit code of the docker command.</returns>
    public static async Task<int> RunAsync(TaskContainer container, IEnumerable<string> arguments, CancellationToken cancellation)
    {
        if (container.Manager is { } manager)
        {
            var exit = await RunAsync(new ProcessStartInfo(
                "docker", manager.Context is null ? ["-H", manager.Address, .. arguments] : arguments), cancellation);
            if (exit == LostConnection && await IsLostAsync(container, cancellation))
            {
                Console.Error.WriteLine(
                    $"skep: the connection to {manager.Address} was lost. The command is not repeated, and may still be running");
            }
            return exit;
        }

        var folder = Directory.CreateTempSubdirectory("skep-");
        Exception? failure = null;
        using var relay = new Relay(container.OpenEngineAsync, e => failure = e);
        using var end = new CancellationTokenSource();
        try
        {
            var socket = Path.Combine(folder.FullName, "docker.sock");
            relay.Listen(new UnixDomainSocketEndPoint(socket));
            var passing = relay.RunAsync(end.Token);
            var code = await RunAsync(CommandFor($"unix://{socket}", arguments), cancellation);
            return code != 0 && failure?.InnerException is SshException lost
                ? throw new CommandException(
                    $"{lost.Message.TrimEnd('.')}. The command is not repeated. If it had started, it may still be running")
                : code;
        }
        finally
        {
            await end.CancelAsync();
            folder.Delete(recursive: true);
        }
    }

    private static async Task<bool> IsLostAsync(TaskContainer container, CancellationToken cancellation)
    {
        using var api = container.Connect();
        try
        {
            await api.Swarm.GetAsync(cancellation);
            return api.Endpoint?.Address != container.Manager!.Address;
        }
        catch (CommandException e)
        {
            return RetryPolicy.IsOutage(e);
        }
    }

    private static ProcessStartInfo CommandFor(string engine, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo("docker", arguments);
        // These variables would lead docker to the cluster, and not to the node's engine.
        foreach (var name in start.Environment.Keys.Where(name => name is "DOCKER_CONTEXT" or "DOCKER_TLS" or "DOCKER_TLS_VERIFY" or "DOCKER_CERT_PATH").ToList())
            start.Environment.Remove(name);
        start.Environment["DOCKER_HOST"] = engine;
        return start;
    }

    private static async Task<int> RunAsync(ProcessStartInfo start, CancellationToken cancellation)
    {
        try
        {
            using var docker = ChildProcess.Start(start);
            try
            {
                await docker.WaitForExitAsync(cancellation);
            }
            catch (OperationCanceledException)
            {
                // Ctrl-C has reached docker too, which restores the terminal before it ends.
                if (!docker.WaitForExit(EndLimit))
                    docker.Kill();
                await docker.WaitForExitAsync(CancellationToken.None);
            }
            return docker.ExitCode;
        }
        catch (Win32Exception)
        {
            throw new CommandException(
                "the docker command is not installed on this machine. Install docker-cli (docker-ce-cli in Docker's "
                + "packages)");
        }
    }
}
