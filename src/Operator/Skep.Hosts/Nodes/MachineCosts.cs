using Skep.Planning.Nodes;
using Skep.Stacks.Nodes;

namespace Skep.Hosts.Nodes;

/// <summary>What it costs to take machines away, whether they are nodes of the cluster or not.</summary>
public sealed class MachineCosts
{
    private readonly NodeAssessment _assessment;
    private readonly Dictionary<string, Types.Node> _nodes;
    private readonly NodeAction _action;

    internal MachineCosts(NodeAssessment assessment, Dictionary<string, Types.Node> nodesByMachine, NodeAction action) =>
        (_assessment, _nodes, _action) = (assessment, nodesByMachine, action);

    /// <param name="machines">Target is null for a machine that ssh cannot reach.</param>
    public static async Task<MachineCosts> ReadAsync(DockerApi api, NodeGuard guard,
        IReadOnlyList<(string Name, SshTarget? Target)> machines, NodeAction action, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(api);
        ArgumentNullException.ThrowIfNull(guard);
        var nodes = await api.Nodes.ListAsync(cancellation);
        var byName = nodes.ToLookup(node => NodeFacts.From(node).Machine ?? node.Description.Hostname);
        var byHost = nodes.ToLookup(node => NodeFacts.From(node).Host);
        var found = machines.DistinctBy(machine => machine.Name).ToDictionary(machine => machine.Name, machine =>
            byName[machine.Name].Concat(machine.Target is null ? [] : byHost[machine.Target.ToString()])
                .MaxBy(node => node.Status.State == NodeState.Ready) ?? Outsider(machine.Name));
        // The provider's address counts. The label may be missing, and the role operator can change it.
        foreach (var (name, target) in machines.Where(machine => machine.Target is not null))
            (found[name].Spec.Labels ??= [])[NodeFacts.HostLabel] = target!.ToString();
        return new(await guard.AssessAsync(api, nodes, [.. found.Values.Select(node => (node, action))], cancellation), found, action);
    }

    /// <summary>The costs if these machines go together.</summary>
    public IReadOnlyList<NodeCost> Of(IEnumerable<string> machines)
    {
        var nodes = machines.Select(machine => _nodes[machine]).Distinct().ToList();
        var leaving = nodes.Select(node => node.ID).ToHashSet();
        return [.. nodes.Select(node => NodeCost.Of(node, _action, _assessment, leaving))];
    }

    /// <summary>Machines with a lower rank go first: unused ones, empty ones, and last those with data.</summary>
    public int RankOf(string machine)
    {
        var node = _nodes[machine];
        var data = _assessment.DataOn(node);
        if (data.Count > 0)
            return data.Any(one => one.Evidence == DataEvidence.Current) ? 4 : 3;
        var isUsed = node.Status.State == NodeState.Ready && (node.Spec.Availability != "drain" || node.Spec.IsManager());
        return !isUsed ? 0 : _assessment.HasRegistryReplica(node) ? 2 : 1;
    }

    /// <summary>A machine that has left the cluster, or never joined, may still have volumes.</summary>
    private static Types.Node Outsider(string name) => new() { ID = name, Description = new() { Hostname = name } };
}
