using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Skep.Client;

namespace Skep.Cli.Containers;

/// <summary>
/// skep port-forward makes ports of a container reachable on this machine, whatever node it is on. The node's sshd makes the connections, so neither the node nor the
/// container needs a tool for it.
/// </summary>
internal static class PortForwardCommand
{
    public static Command Create(Option<string?> host)
    {
        var task = ContainerOptions.Task();
        var ports = new Argument<string[]>("LOCAL:CONTAINER") { Description = "The port on 127.0.0.1 and the one in the container; one number for both; 0 before the colon for any free port", Arity = ArgumentArity.OneOrMore };
        var container = new ContainerOptions(host);
        var command = new Command("port-forward", """
            Forward local ports to a service's container. The ports need not be published. Press Ctrl-C to stop.

            Examples:
              skep service port-forward db 5432              127.0.0.1:5432 forwards to a task of db
              skep service port-forward web.2 8080:80 9090
            """) { task, ports };
        container.AddTo(command);
        return command.Does(async (arguments, cancellation) =>
        {
            var pairs = arguments.GetValue(ports)!.Select(Parse).ToList();
            using var found = await container.FindAsync(arguments, arguments.GetValue(task)!, isInteractive: false, cancellation);
            await RunAsync(found, pairs, cancellation);
        });
    }

    /// <exception cref="CommandException">The text does not name ports.</exception>
    internal static (int Local, int Container) Parse(string text)
    {
        var parts = text.Split(':');
        return parts.Length <= 2 && Port(parts[0]) is { } local && Port(parts[^1]) is { } container and > 0
            ? (local, container)
            : throw new CommandException($"'{text}' names no ports. Give them as in 8080:80, or 80 if both are the same");

        static int? Port(string text) => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;
    }

    private static async Task RunAsync(TaskContainer container, List<(int Local, int Container)> ports, CancellationToken cancellation)
    {
        var address = await container.AddressAsync(cancellation);
        var relays = new List<Relay>();
        try
        {
            foreach (var (local, port) in ports)
            {
                var relay = new Relay(stop => container.OpenPortAsync(address, port, stop), _ =>
                    Console.Error.WriteLine($"skep: a connection to port {port} of {container.Title} failed. Does a server listen there, on all addresses and not only on 127.0.0.1, and does the task still run?"));
                relays.Add(relay);
                try
                {
                    Console.WriteLine($"{relay.Listen(new IPEndPoint(IPAddress.Loopback, local))} leads to port {port} of {container.Title}");
                }
                catch (SocketException e)
                {
                    throw new CommandException($"127.0.0.1:{local} cannot be used ({e.Message}). Give another port before the colon, or 0 for any: 0:{port}");
                }
            }
            await Task.WhenAll(relays.Select(relay => relay.RunAsync(cancellation)));
        }
        catch (OperationCanceledException)
        {
            // Ctrl-C is the normal end.
        }
        finally
        {
            relays.ForEach(relay => relay.Dispose());
        }
    }
}
