using Skep.Hosts;
using Skep.Leader.Rebalancing;
using Skep.Operations.Clusters;

namespace Skep.Operations.Autoscaling;

/// <summary>The dry run of node autoscaling: which machines would be emptied at this load, and why the others stay.</summary>
public static class ConsolidationPreview
{
    /// <returns>A row for each machine beyond the count of a group that consolidates.</returns>
    public static async Task<IReadOnlyList<ConsolidationRow>> RunAsync(
        OperationContext context, HostRequest options, ClusterSpec spec, CancellationToken cancellation)
    {
        var groups = spec.Groups.Where(group => group.Headroom is not null).ToList();
        if (groups.Count == 0 || spec.ClusterId is null || spec.MachineTag is null)
            return [];
        using var hosts = await ClusterHosts.OpenAsync(context, spec, options.File, cancellation);
        using var link = await hosts.ConnectAsync(cancellation);
        var (demand, rows) = (await MachineDemand.ReadAsync(link.Api, spec, cancellation), new List<ConsolidationRow>());
        var consolidator = new MachineConsolidator(spec, hosts, context.Report);
        var isPaused = ClusterSettings.ArePaused(await link.Api.Swarm.GetAsync(cancellation));
        context.Report("--watch only creates and destroys machines. At the present load, "
            + $"{(isPaused ? $"after {ClusterSettings.ResumeCommand} and" : "after")} each group's idle time:");
        foreach (var group in groups)
        {
            List<SpareMachine> machines;
            do
                machines = await consolidator.PlanAsync(link.Api, demand, group, TimeSpan.Zero, cancellation);
            while (machines.FindAll(machine => machine.Plan.Obstacle.Length == 0) is [_, ..] spare
                && await consolidator.FindDataAsync(link.Api, spare, TimeSpan.Zero, cancellation));
            if (demand.WaitingFor(group).Count > 0)
                machines = machines.ConvertAll(one => one with { Plan = one.Plan with { Moves = [], Obstacle = "tasks wait for a node" } });
            if (machines.Count == 0)
                context.Report($"{group.Name} has no machine to empty: only those beyond its count of {group.Count} are emptied.");
            foreach (var line in machines.SelectMany(Describe))
                context.Report(line);
            rows.AddRange(machines.Select(machine => machine.Plan));
        }
        return rows;
    }

    private static IEnumerable<string> Describe(SpareMachine machine) => machine.Plan switch
    {
        { Obstacle: [_, ..] obstacle } => [$"{machine.Name} stays: {obstacle}"],
        { Moves.Count: 0 } => [$"{machine.Name} would be destroyed: it has no task to move"],
        { Moves: var moves } =>
            [$"{machine.Name} would be emptied and destroyed:", .. moves.Select(move => $"  {move.Task} moves to {move.To}")],
    };
}
