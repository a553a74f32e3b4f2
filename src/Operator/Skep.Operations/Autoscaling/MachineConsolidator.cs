using Skep.Client;
using Skep.Docker;
using Skep.Hosts;
using Skep.Operations.Clusters;

namespace Skep.Operations.Autoscaling;

/// <summary>
/// Pauses and marks the underused machines' nodes, whose tasks the leader then moves. It gives a node back when that can
/// no longer succeed, or the room is needed. The marks are its only state, so the next run continues an interrupted one.
/// </summary>
internal sealed class MachineConsolidator(ClusterSpec spec, ClusterHosts hosts, Action<string> log)
{
    /// <summary>A host that has data is asked again after this time.</summary>
    private static readonly TimeSpan DataRest = TimeSpan.FromMinutes(30);

    private readonly Dictionary<string, SpareCapacity> _spare =
        spec.Groups.ToDictionary(group => group.Name, group => new SpareCapacity(group));
    private readonly Dictionary<string, (string Why, TimeSpan At)> _withData = [];

    private ClusterMachines Machines => hosts.Machines!;

    /// <param name="isShort">Whether tasks wait for a machine of a group.</param>
    /// <returns>Whether a node was given back.</returns>
    public async Task<bool> StepAsync(
        ManagerLink link, MachineDemand demand, Func<MachineGroup, bool> isShort, TimeSpan now, CancellationToken cancellation)
    {
        var isGivenBack = false;
        foreach (var group in spec.Groups)
        {
            var halt = group.Headroom is null ? "its group does not consolidate" : isShort(group) ? "tasks wait for a node" : null;
            var machines = halt is null ? await PlanAsync(link.Api, demand, group, now, cancellation) : [];
            foreach (var name in Machines.Names.Where(group.Has))
            {
                var obstacle = halt ?? machines.Find(machine => machine.Name == name)?.Plan.Obstacle ?? "it is within the group's count";
                if (obstacle.Length == 0 || demand.NodeOf(name) is not { } node || !NodeScaler.IsEmptying(node))
                    continue;
                await GiveBackAsync(link, name, node, obstacle, cancellation);
                isGivenBack = true;
            }
            var due = _spare[group.Name].Due(machines, now);
            // Data may also have come since a node was marked. The next step then gives it back.
            List<SpareMachine> toAsk = [.. due, .. machines.Where(one => NodeScaler.IsEmptying(one.Node) && demand.IsEmpty(one.Node))];
            // The plan for the others has counted on the removal of a machine that turns out to have data.
            foreach (var machine in toAsk.Count == 0 || await FindDataAsync(link.Api, toAsk, now, cancellation) ? [] : due)
            {
                await EmptyAsync(link, machine, group, cancellation);
                _spare[group.Name].Take();
            }
        }
        return isGivenBack;
    }

    /// <summary>Gives all nodes back, because automation is paused.</summary>
    public async Task CancelAsync(ManagerLink link, CancellationToken cancellation)
    {
        foreach (var node in (await link.Api.Nodes.ListAsync(cancellation)).Where(NodeScaler.IsEmptying))
            await GiveBackAsync(link, node.Description.Hostname, node, "automation is paused", cancellation);
    }

    /// <summary>The group's machines beyond its count, those that can be emptied first.</summary>
    /// <exception cref="CommandException">No manager answers.</exception>
    public async Task<List<SpareMachine>> PlanAsync(
        DockerApi api, MachineDemand demand, MachineGroup group, TimeSpan now, CancellationToken cancellation)
    {
        var extras = (
            from name in @group.ExtrasOf(Machines.Names)
            let node = demand.NodeOf(name)
            where node is not null
            let data = _withData.TryGetValue(name, out var found) && now - found.At < DataRest ? found.Why : null
            select new SpareMachine(name, node, new(node.ID, node.Description.Hostname, [], demand.ReasonToKeep(node) ?? data ?? "")))
            .ToLookup(machine => machine.Plan.Obstacle.Length == 0);
        var candidates = extras[true].ToDictionary(machine => machine.Node.ID);
        var rows = candidates.Count == 0 ? []
            : await new RebalanceClient(api).PlanConsolidationAsync(new([.. candidates.Keys], group.Headroom!.Value), cancellation);
        return
        [
            .. rows.OrderBy(row => row.Obstacle.Length > 0).Select(row => candidates[row.NodeId] with { Plan = row }),
            .. extras[false],
        ];
    }

    /// <summary>Asks the hosts and the registry what the managers do not know, such as the volumes that an image declares.</summary>
    /// <returns>Whether one of the machines has data. The next plans leave it out.</returns>
    public async Task<bool> FindDataAsync(DockerApi api, List<SpareMachine> machines, TimeSpan now, CancellationToken cancellation)
    {
        var costs = await Machines.AssessAsync(api, DataGuards.Create(hosts.Ssh), machines.Select(machine => machine.Name), cancellation);
        var isFound = false;
        foreach (var name in machines.Select(machine => machine.Name))
        {
            if (costs.Of([name])[0].AtRisk is not { Count: > 0 } data)
                continue;
            var why = $"it has {string.Join(", ", data.Select(one => one.Details))}";
            if (_withData.GetValueOrDefault(name).Why != why)
                log($"{name} is underused, and stays because {why}");
            (_withData[name], isFound) = ((why, now), true);
        }
        return isFound;
    }

    private async Task EmptyAsync(ManagerLink link, SpareMachine machine, MachineGroup group, CancellationToken cancellation)
    {
        var why = machine.Plan.Moves.Count switch
        {
            0 => $"it is idle, and the other nodes have {group.Headroom}% headroom",
            var count => $"its {(count == 1 ? "task fits" : $"{count} tasks fit")} on other nodes with {group.Headroom}% headroom",
        };
        await NodeAutoscaler.NoteAsync(link, machine.Node, $"it is being emptied, because {why}", cancellation);
        await link.UpdateAsync(machine.Node.ID, node =>
        {
            // Somebody may have drained it meanwhile.
            if (node.Availability == "active")
                (node.Availability, (node.Labels ??= [])[DockerLabels.Emptying]) = ("pause", "true");
        }, cancellation);
        log($"emptying {machine.Name}: {why}");
    }

    private async Task GiveBackAsync(ManagerLink link, string name, Types.Node node, string why, CancellationToken cancellation)
    {
        await link.UpdateAsync(node.ID, present =>
        {
            if (present.Labels?.Remove(DockerLabels.Emptying) == true)
                present.Availability = "active";
        }, cancellation);
        await NodeAutoscaler.NoteAsync(link, node, $"it takes tasks again: {why}", cancellation);
        log($"{name} takes tasks again: {why}");
    }
}
