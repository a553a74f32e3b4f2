using System.Net;
using Skep.Docker;
using Skep.Routes;

namespace Skep.Edge;

/// <summary>The overlay networks of the edges. Each node takes two addresses of each, so the default /24 ends at 125 nodes.</summary>
public sealed class ServiceNetworks(DockerApi api)
{
    private const int SharedBits = 16;
    private const int IsolatedBits = 18;

    private static readonly TimeSpan s_poll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_progressInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_restartTimeout = TimeSpan.FromMinutes(15);

    /// <summary>Creates the network of an isolated project, and restarts the edges on it, one node at a time.</summary>
    /// <exception cref="CommandException">The edges did not take it.</exception>
    public async Task AttachAsync(string name, Action<string> report, CancellationToken cancellation)
    {
        var networks = await api.ListAsync<Types.NetworkResource>("/networks", cancellation);
        var id = networks.FirstOrDefault(network => network.Name == name)?.Id;
        if (id is null)
        {
            var subnet = (await SubnetsAsync([name], IsolatedBits, cancellation))[0];
            var request = new Types.NetworkCreateRequest { Name = name, Driver = "overlay", CheckDuplicate = true, IPAM = subnet };
            await api.SendAsync("/networks/create", request, cancellation);
            id = (await api.ReadAsync<Types.NetworkResource>($"/networks/{name}", cancellation)).Id;
        }
        if (await api.FindAsync<Types.Service>($"/services/{EdgeNames.Edge}", cancellation) is not { } edge
            || edge.Spec.TaskTemplate.Networks?.Exists(network => network.Target == id) == true)
            return;
        await api.UpdateAsync<Types.ServiceSpec>($"/services/{edge.ID}",
            spec => spec.TaskTemplate.Networks = [.. spec.TaskTemplate.Networks ?? [], new() { Target = id }], cancellation);
        await AwaitRestartAsync(edge.ID, edge.UpdateStatus, report, cancellation);
    }

    /// <summary>An interrupted deployment may have left the edges restarting. Those that have not cannot reach its project.</summary>
    /// <exception cref="CommandException">The restart failed.</exception>
    public async Task AwaitRestartAsync(Action<string> report, CancellationToken cancellation)
    {
        if (await api.FindAsync<Types.Service>($"/services/{EdgeNames.Edge}", cancellation) is { UpdateStatus.State: "updating" } edge)
            await AwaitRestartAsync(edge.ID, former: null, report, cancellation);
    }

    /// <summary>The subnets of the two networks that every edge has.</summary>
    internal Task<Types.IPAM?[]> SharedSubnetsAsync(CancellationToken cancellation) =>
        SubnetsAsync([EdgeNames.Network, EdgeNames.Control], SharedBits, cancellation);

    /// <summary>The networks of the isolated projects that still have a service. A rollback may need one that is not in use.</summary>
    /// <param name="image">That of the edges. They leave the other networks only when a new image restarts them anyway.</param>
    internal async Task<List<string>> IsolatedAsync(string image, CancellationToken cancellation)
    {
        var networks = (await api.ListAsync<Types.NetworkResource>("/networks", cancellation, ("name", EdgeNames.Network)))
            .Where(network => EdgeNames.IsIsolatedNetwork(network.Name) && !network.Name.Contains('@', StringComparison.Ordinal)).ToList();
        var services = networks.Count == 0 ? [] : await api.ListAsync<Types.Service>("/services", cancellation);
        bool IsFor(Types.NetworkResource network, Types.ServiceSpec spec) =>
            (spec.Name != EdgeNames.Edge || spec.TaskTemplate.ContainerSpec?.Image.Split('@')[0] == image.Split('@')[0])
            && (spec.TaskTemplate.Networks?.Exists(use => use.Target == network.Id) == true
                || EdgeNames.NetworkOf(spec.Labels?.GetValueOrDefault(DockerLabels.Stack) ?? "") == network.Name);
        return [.. networks.Where(network => services.Any(service => IsFor(network, service.Spec)))
            .OrderBy(network => network.Created?.ToDateTimeOffset()).Select(network => network.Name)];
    }

    /// <returns>For each name: the network's present subnet, a free one, or null to leave it to the managers.</returns>
    private async Task<Types.IPAM?[]> SubnetsAsync(string[] names, int bits, CancellationToken cancellation)
    {
        // A namespace sees neither the address pools nor all networks.
        if ((await api.NamespaceAsync(cancellation)).Length > 0)
            return new Types.IPAM?[names.Length];
        static IEnumerable<string> SubnetsOf(Types.NetworkResource network) => (network.IPAM.Config ?? []).Select(range => range.Subnet);
        var networks = await api.ListAsync<Types.NetworkResource>("/networks", cancellation);
        var nodes = await api.ListAsync<Types.Node>("/nodes", cancellation);
        var pools = (await api.ReadAsync<Types.ClusterInfo>("/swarm", cancellation)).DefaultAddrPool ?? [];
        var free = new Queue<IPNetwork>(AddressPools.LastSubnets(
            [.. AddressPools.Parse(pools)], bits,
            hosts: [.. AddressPools.Parse(nodes.Select(node => node.Status.Addr))],
            overlays: [.. AddressPools.Parse(networks.SelectMany(SubnetsOf))]).Take(names.Length));
        return Array.ConvertAll(names, name =>
        {
            var subnet = networks.FirstOrDefault(network => network.Name == name) is { } present ? SubnetsOf(present).FirstOrDefault()
                : free.TryDequeue(out var next) ? next.ToString()
                : null;
            return subnet is null ? null : new Types.IPAM { Driver = "default", Config = [new() { Subnet = subnet }] };
        });
    }

    private async Task AwaitRestartAsync(string id, Types.UpdateStatus? former, Action<string> report, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        for (var nextReport = TimeSpan.Zero; ; await Task.Delay(s_poll, cancellation))
        {
            var status = (await api.ReadAsync<Types.Service>($"/services/{id}", cancellation)).UpdateStatus;
            var state = Equals(status?.StartedAt, former?.StartedAt) ? null : status?.State;
            var elapsed = TimeProvider.System.GetElapsedTime(began);
            if (state == "completed")
                return;
            if (state is not (null or "updating") || elapsed > s_restartTimeout)
                throw new CommandException($"the reverse proxy has not restarted on all nodes. Run 'skep why {EdgeNames.Edge}', then deploy again");
            if (elapsed < nextReport)
                continue;
            report($"{EdgeNames.Edge}: restarting, one node at a time");
            nextReport += s_progressInterval;
        }
    }
}
