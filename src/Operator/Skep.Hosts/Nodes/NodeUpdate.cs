using Skep.Stacks.Nodes;

namespace Skep.Hosts.Nodes;

/// <summary>Gives a node its labels and its availability.</summary>
internal static class NodeUpdate
{
    public static async Task ApplyAsync(HostChange.UpdateNode update, DockerApi api, NodeDrain drain, CancellationToken cancellation)
    {
        var id = update.Node.Id;
        Task WriteAsync() => api.Nodes.UpdateAsync(id, node => Update(node, update), cancellation);
        if (update.Node.IsNew)
        {
            await WriteAsync();
            return;
        }
        // A drain continues an interrupted one, and so keeps the availability from before that.
        if (update.Availability == "drain")
            await drain.DrainAsync(id, isSpare: update.Host.Availability is null, cancellation);
        else if (update.Labels.ContainsKey(SpareManagers.MaintenanceLabel))
            await drain.EndAsync(id, reactivate: (update.Availability ?? update.Node.Availability) != "drain", cancellation);
        await (update is { Moves: true, Availability: not "drain" } ? drain.MoveAsync(id, WriteAsync, cancellation) : WriteAsync());
    }

    private static void Update(Types.NodeSpec node, HostChange.UpdateNode update)
    {
        var labels = node.Labels ??= [];
        foreach (var (name, value) in update.Labels)
        {
            if (value is null)
                labels.Remove(name);
            else
                labels[name] = value;
        }
        node.Availability = update.Availability ?? node.Availability;
    }
}
