using System.Net;
using System.Net.Sockets;
using Skep.Client;

namespace Skep.Operations.Containers;

/// <summary>Forwards ports of this machine to a container, until it is cancelled.</summary>
public static class PortForwarding
{
    public static async Task RunAsync(
        OperationContext context, TaskContainer container, IEnumerable<(int Local, int Container)> ports,
            CancellationToken cancellation)
    {
        var address = await container.AddressAsync(cancellation);
        var relays = new List<Relay>();
        try
        {
            foreach (var (local, port) in ports)
            {
                var relay = new Relay(stop => container.OpenPortAsync(address, port, stop), _ =>
                    context.Errors.WriteLine(
                        $"skep: cannot connect to port {port} of {container.Title}. Check that the task is running, "
                        + "and that its server does not listen only on 127.0.0.1"));
                relays.Add(relay);
                try
                {
                    // The address comes first: scripts that ask for port 0 read it from there.
                    var listening = relay.Listen(new IPEndPoint(IPAddress.Loopback, local));
                    context.Report($"{listening} forwards to port {port} of {container.Title}");
                }
                catch (SocketException e)
                {
                    throw new CommandException(
                        $"cannot listen on 127.0.0.1:{local} ({e.Message}). Choose another local port, or a free one "
                        + $"with 0:{port}");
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
