using System.CommandLine;
using System.Globalization;
using Skep.Client;
using Skep.Operations.Containers;

namespace Skep.Cli.Containers;

/// <summary>
/// skep port-forward makes ports of a container reachable on this machine, whatever node it is on. The node's sshd makes the connections, so neither the node nor the
/// container needs a tool for it.
/// </summary>
internal static class PortForwardCommand
{
    public static Command Create()
    {
        var task = ContainerOptions.Task();
        var ports = new Argument<string[]>("LOCAL:CONTAINER")
        {
            Description =
                "Local port on 127.0.0.1, and container port. One number means both; local port 0 picks a free one",
            Arity = ArgumentArity.OneOrMore,
        };
        var container = new ContainerOptions();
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
            var name = await container.Finder(arguments).ExpandAsync(arguments.GetValue(task)!, cancellation);
            using var found = await container.FindAsync(arguments, name, cancellation, needsHost: true);
            await PortForwarding.RunAsync(arguments.Context(), found, pairs, cancellation);
        });
    }

    /// <exception cref="CommandException">The text does not name ports.</exception>
    internal static (int Local, int Container) Parse(string text)
    {
        var parts = text.Split(':');
        return parts.Length <= 2 && Port(parts[0]) is { } local && Port(parts[^1]) is { } container and > 0
            ? (local, container)
            : throw new CommandException(
                $"invalid ports '{text}': use LOCAL:CONTAINER such as 8080:80, or one port for both");

        static int? Port(string text) => ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;
    }
}
