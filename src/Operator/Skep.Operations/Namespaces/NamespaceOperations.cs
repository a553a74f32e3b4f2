using Skep.Client;
using Skep.Hosts.Namespaces;
using Skep.Operations.Clusters;
using Skep.Planning.Nodes;
using Skep.Stacks.Engine;
using Skep.Stacks.Nodes;

namespace Skep.Operations.Namespaces;

/// <param name="Losses">What users will notice, a sentence each.</param>
/// <param name="Costs">The data on the nodes that move.</param>
public sealed record NamespacePlan(string Change, IReadOnlyList<string> Losses, IReadOnlyList<NodeCost> Costs);

/// <summary>Creates, changes and removes namespaces, and moves nodes between them.</summary>
public sealed class NamespaceOperations(OperationContext context, DockerApi api)
{
    private readonly ClusterNamespaces _spaces = new(api);

    public bool IsDryRun { get; init; }

    /// <summary>How long to wait for a node's tasks to stop.</summary>
    public TimeSpan Timeout { get; init; } = DeployOptions.DefaultTimeout;

    /// <inheritdoc cref="NodeGuard.Abandoned"/>
    public IReadOnlySet<string> AbandonedVolumes { get; init; } = new HashSet<string>();

    /// <param name="names">The nodes that are dedicated to it.</param>
    /// <param name="label">Chooses more of them; null for none.</param>
    public async Task<NamespacePlan> CreateAsync(
        Types.NamespaceSpec spec, IEnumerable<string> names, string? label, CancellationToken cancellation)
    {
        if (!Docker.Access.NamespaceName.IsValid(spec.Name))
        {
            throw new CommandException(
                $"invalid namespace name '{spec.Name}': use up to 24 lowercase letters, digits and inner dashes, and not 'common'");
        }
        if ((await _spaces.ListAsync(cancellation)).Any(space => space.ID == spec.Name))
            throw new CommandException(
                $"namespace {spec.Name} already exists. To change it, use 'skep namespace update' or 'skep namespace move'");
        var nodes = await NodeMoves.FindAsync(api, names, label, cancellation);
        var moves = new NodeMoves(api, nodes, spec.Name, DataGuards.Create(ssh: null, AbandonedVolumes));
        spec.OwnNodes |= nodes.Count > 0;
        var plan = await PlanAsync($"create  namespace {spec.Name}{(nodes.Count > 0 ? $" with {NodeMoves.Names(nodes)}" : "")}",
            moves, cancellation);
        if (!Proceed(plan))
            return plan;
        await api.Namespaces.CreateAsync(spec, cancellation);
        if (nodes.Count > 0)
            await moves.RunAsync(context, Timeout, cancellation);
        context.Report($"Namespace {spec.Name} is ready. To add a user: skep access grant NAME --namespace {spec.Name}");
        return plan;
    }

    public async Task<Types.ClusterNamespace> ChangeAsync(string name, Action<Types.NamespaceSpec> change,
        CancellationToken cancellation)
    {
        var space = await _spaces.FindAsync(name, cancellation);
        change(space.Spec);
        await api.Namespaces.UpdateAsync(space, cancellation);
        return space;
    }

    /// <param name="name">Null for the common nodes.</param>
    public async Task<NamespacePlan> MoveAsync(IReadOnlyList<string> nodes, string? name, CancellationToken cancellation)
    {
        var goal = name is null ? null : await _spaces.FindAsync(name, cancellation);
        if (goal is { Spec.OwnNodes: false, Services: > 0 })
        {
            throw new CommandException(
                $"namespace {goal.ID} has services in the routing mesh of the common nodes. It can get dedicated "
                + "nodes only while it has no services");
        }
        var found = await NodeMoves.FindAsync(api, nodes, label: null, cancellation);
        var moves = new NodeMoves(api, found, goal?.ID, DataGuards.Create(ssh: null, AbandonedVolumes));
        var plan = await PlanAsync($"move  {string.Join(',', nodes)}  to {goal?.ID ?? "the common nodes"}", moves, cancellation);
        if (!Proceed(plan))
            return plan;
        if (goal is { Spec.OwnNodes: false })
        {
            goal.Spec.OwnNodes = true;
            await api.Namespaces.UpdateAsync(goal, cancellation);
        }
        await moves.RunAsync(context, Timeout, cancellation);
        return plan;
    }

    public async Task<NamespacePlan> RemoveAsync(string name, CancellationToken cancellation)
    {
        var space = await _spaces.FindAsync(name, cancellation);
        var nodes = Amounts.Shorten([.. space.Nodes.Select(node => node.Hostname)], NodeMoves.MaxNames);
        string[] losses =
        [
            $"This removes namespace {space.ID}{(space.Nodes.Count > 0 ? $", and returns {nodes} to the common nodes" : "")}.",
            $"Its volumes ({Wire.FullName.VolumesOf(space.ID)}*) stay on their nodes, and its users keep their grants. "
                + "A new namespace with this name would inherit both.",
            "Its releases, its volume records, and the certificates of its reverse proxy will be deleted.",
        ];
        var plan = new NamespacePlan($"remove  namespace {space.ID}", losses, []);
        if (!Proceed(plan))
            return plan;
        await api.Namespaces.DeleteAsync(space.ID, cancellation);
        context.Report($"Namespace {space.ID} is removed.");
        return plan;
    }

    private async Task<NamespacePlan> PlanAsync(string change, NodeMoves moves, CancellationToken cancellation)
    {
        var plan = new NamespacePlan(change, await moves.LossesAsync(cancellation), await moves.CostsAsync(cancellation));
        DataGuards.Report(moves.Guard, plan.Costs, IsDryRun, context.Output);
        return plan;
    }

    private bool Proceed(NamespacePlan plan)
    {
        foreach (var line in IsDryRun ? plan.Losses.Prepend(plan.Change) : plan.Losses)
            context.Report(line);
        return context.Proceed(IsDryRun, asks: plan.Losses.Count > 0);
    }
}
