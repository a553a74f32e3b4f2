using System.Net.Sockets;
using Skep.Client;
using Skep.Operations.Containers;
using Skep.Planning;
using Skep.Planning.Projects;
using Skep.Planning.Specs;

namespace Skep.Operations.Deploy;

/// <summary>Tries the published TCP ports of the changed services from this machine. A firewall may be meant, so it only warns.</summary>
internal sealed class PublishedPorts(OperationContext context, DockerApi api)
{
    private const int MaxPortsPerService = 8;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(500);

    public async Task ReportAsync(DeployPlan plan, CancellationToken cancellation)
    {
        var changed = plan.Services.Where(step => step.IsChange && step.Spec.EndpointSpec?.Ports is [_, ..]);
        try
        {
            foreach (var warning in (await Task.WhenAll(changed.Select(step => CheckAsync(step, cancellation)))).SelectMany(all => all))
                context.Report($"warning: {warning}");
        }
        catch (CommandException e)
        {
            context.Report($"warning: cannot check the published ports: {e.Message.TrimEnd('.')}. "
                + "The project is deployed. See: skep status");
        }
    }

    private async Task<IEnumerable<string>> CheckAsync(ServiceStep step, CancellationToken cancellation)
    {
        var tasks = await api.Tasks.ListAsync(cancellation, Filter.Service(step.Name), Filter.DesiredRunning);
        if (tasks.FirstOrDefault(task => task.IsRunning()) is not { } running)
            return [];
        var node = await api.Nodes.GetAsync(running.NodeID, cancellation);
        if (!node.IsTrusted())
            return [];
        var host = TaskContainer.HostOf(node, cluster: "").Host;
        var ports = new ProjectTask(await api.Services.GetAsync(step.Name, cancellation), running, "").Ports
            .Where(port => ServiceSpecs.ProtocolOf(port) == "tcp").Take(MaxPortsPerService);
        var warnings = await Task.WhenAll(ports.Select(async port => await RefusesAsync(host, (int)port.PublishedPort, cancellation)
            ? $"port {port.PublishedPort} of {node.Description.Hostname} refuses connections. Check that {step.Name} listens "
                + $"on 0.0.0.0:{port.TargetPort}, and that no firewall rejects this machine. See also: skep doctor"
            : null));
        return warnings.OfType<string>();
    }

    private static async Task<bool> RefusesAsync(string host, int port, CancellationToken cancellation)
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(host, port, cancellation).AsTask().WaitAsync(s_timeout, cancellation);
            return false;
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            return e is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }
}
