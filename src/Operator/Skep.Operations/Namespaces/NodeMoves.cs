using Skep.Client;
using Skep.Docker;
using Skep.Hosts.Namespaces;
using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Operations.Namespaces;

/// <summary>Moves nodes to a namespace: says what that stops, and waits until the managers have done it.</summary>
/// <param name="space">Null for the common nodes.</param>
internal sealed class NodeMoves(DockerApi api, IReadOnlyList<Types.Node> nodes, string? space, NodeGuard guard)
{
    public const int MaxNames = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ClusterNamespaces _spaces = new(api);

    private string Goal => space is null ? "the common nodes" : $"namespace {space}";

    private IEnumerable<Types.Node> Elsewhere => nodes.Where(node => DockerLabels.NamespaceOf(node) != space);

    /// <param name="label">KEY or KEY=VALUE; null for none.</param>
    public static async Task<IReadOnlyList<Types.Node>> FindAsync(DockerApi api, IEnumerable<string> names, string? label, CancellationToken cancellation)
    {
        List<Types.Node> found = label is null ? [] : [.. await api.Nodes.ListAllAsync(cancellation, Filter.NodeLabel(label))];
        if (label is not null && found.Count == 0)
            throw new CommandException($"no node has the label {label}");
        foreach (var name in names)
            found.Add(await api.Nodes.GetAsync(name, cancellation));
        return [.. found.DistinctBy(node => node.ID)];
    }

    public NodeGuard Guard => guard;

    public Task<IReadOnlyList<NodeCost>> CostsAsync(CancellationToken cancellation) =>
        guard.CostsAsync(api, Elsewhere.ToDictionary(node => node.ID, _ => NodeAction.NamespaceMove), cancellation);

    /// <summary>What people should know before, a sentence each; none if nobody will notice the move.</summary>
    /// <exception cref="CommandException">A node cannot be drained.</exception>
    public async Task<IReadOnlyList<string>> LossesAsync(CancellationToken cancellation)
    {
        if (!Elsewhere.Any())
            return [];
        var tasks = await TasksOnAsync(Elsewhere, cancellation);
        if (tasks.Find(task => task.ServiceID.Length == 0) is { } attached)
            throw new CommandException(
                $"a standalone container on {Names(nodes.Where(node => node.ID == attached.NodeID))} is attached to an "
                + "overlay network. Stop or disconnect it first");
        var running = tasks.Select(task => task.ServiceID).ToHashSet();
        var services = await api.Services.ListAsync(cancellation);
        var former = Elsewhere.Select(node => DockerLabels.NamespaceOf(node) ?? "").ToHashSet();
        var sharing = (await _spaces.ListAsync(cancellation)).Where(other => !other.Spec.OwnNodes).Select(other => other.ID).ToHashSet();
        return
        [
            .. Of(service => running.Contains(service.ID), names =>
                $"Tasks of {names} stop on {Names(Elsewhere)}, and are rescheduled if another node can take them."),
            .. Of(service => Wire.FullName.NamespaceOf(service.Spec.Name) is var home && former.Contains(sharing.Contains(home) ? "" : home) && service.Spec.EndpointSpec?.Ports?.Any(port => port.PublishMode != "host") == true,
                names => $"The published ports of {names} will no longer be reachable on {Names(Elsewhere)}."),
        ];

        IEnumerable<string> Of(Func<Types.Service, bool> isConcerned, Func<string, string> say) =>
            services.Where(isConcerned).Select(service => service.Spec.Name).Order(StringComparer.Ordinal)
                .ToList() is { Count: > 0 } names ? [say(Amounts.Shorten(names, MaxNames))] : [];
    }

    /// <exception cref="CommandException">A node has not moved in time. It is back where it was.</exception>
    public async Task RunAsync(OperationContext context, TimeSpan timeout, CancellationToken cancellation)
    {
        var (poller, progress) = (new Poller(context.Clock, timeout) { Interval = Pause }, context.NewStatusLine());
        var drain = new NodeDrain(api, guard, context.Clock, progress.Report);
        foreach (var node in Elsewhere)
            await drain.MoveAsync(node.ID, () => _spaces.MoveAsync(node.ID, space, cancellation), cancellation);
        while (await MovingAsync(cancellation) is { Count: > 0 } moving)
        {
            var tasks = await TasksOnAsync(moving, cancellation);
            if (poller.HasTimedOut && moving.FindAll(node => tasks.Exists(task => task.NodeID == node.ID)) is { Count: > 0 } stuck)
                await GiveBackAsync(stuck, cancellation);
            progress.Show($"{Names(moving)}: {(tasks.Count > 0 ? $"waiting for {Amounts.Say((tasks.Count, "task"))} to stop" : "changing the routing mesh")}");
            await poller.NextAsync(cancellation);
        }
        progress.Report(
            $"{Names(nodes)} {(nodes.Count == 1 ? "belongs" : "belong")} to {Goal}, after {poller.Elapsed.TotalSeconds:0} s.");
    }

    private async Task GiveBackAsync(List<Types.Node> stuck, CancellationToken cancellation)
    {
        var all = await _spaces.ListAsync(cancellation);
        foreach (var node in stuck)
            await _spaces.MoveAsync(node.ID, all.FirstOrDefault(former => former.Nodes.Exists(other => other.ID == node.ID && other.Move == "leaving"))?.ID, cancellation);
        throw new CommandException(
            $"timed out waiting for the tasks on {Names(stuck)} to stop, so the move was rolled back. Check 'docker "
            + $"node ps {stuck[0].Description.Hostname}', or increase --timeout");
    }

    private async Task<List<Types.Node>> MovingAsync(CancellationToken cancellation)
    {
        var moving = (await _spaces.ListAsync(cancellation)).SelectMany(any => any.Nodes).Where(node => node.Move.Length > 0).Select(node => node.ID).ToHashSet();
        return [.. nodes.Where(node => moving.Contains(node.ID))];
    }

    private async Task<List<Types.Task>> TasksOnAsync(IEnumerable<Types.Node> some, CancellationToken cancellation) =>
    [
        .. (await api.Tasks.ListAsync(cancellation,
            [Filter.Runtime("container"), Filter.Runtime("attachment"), .. some.Select(node => Filter.Node(node.ID))]))
            .Where(task => !task.HasEnded()),
    ];

    public static string Names(IEnumerable<Types.Node> some) =>
        Amounts.Shorten([.. some.Select(node => node.Description.Hostname)], MaxNames);
}
