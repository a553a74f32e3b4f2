using System.Globalization;
using Skep.Hosts;

namespace Skep.Cli.Hosts;

/// <param name="Make">Names of machines, like <paramref name="Destroy"/>. With neither, this only says why nothing can be done.</param>
internal sealed record NodeDecision(MachineGroup Group, IReadOnlyList<string> Make, string? Destroy, string Why);

/// <summary>Decides which machines groups get beyond their count, and which of these go again.</summary>
/// <param name="costs">Of one machine for an hour, by the name of its group.</param>
internal sealed class NodeScaler(ClusterSpec spec, IReadOnlyDictionary<string, decimal> costs)
{
    /// <summary>A machine that has not become a node gets at least so long for it.</summary>
    private static readonly TimeSpan Boot = TimeSpan.FromMinutes(10);

    /// <summary>Tasks that waited though an empty node of the group was there. More of that kind would not help them.</summary>
    private readonly HashSet<(string Group, string Task)> _hopeless = [];
    private HashSet<string> _waited = [];
    private Dictionary<string, TimeSpan> _emptySince = [];

    /// <param name="machines">All that exist or are ordered.</param>
    /// <param name="now">On a clock that never goes back.</param>
    public NodeDecision? Decide(MachineDemand demand, IReadOnlyList<string> machines, TimeSpan now)
    {
        var groups = spec.Groups.Where(group => group.Grows).Select(group => (Group: group, Waiting: demand.WaitingFor(group))).ToList();
        var (waited, wereEmpty) = (_waited, _emptySince);
        _waited = [.. groups.SelectMany(group => group.Waiting).Select(task => task.ID)];
        _hopeless.RemoveWhere(task => !_waited.Contains(task.Task));
        _emptySince = machines.Where(machine => demand.NodeOf(machine) is not { } node || (demand.IsEmpty(node) && IsInUse(node))).ToDictionary(machine => machine, machine => wereEmpty.GetValueOrDefault(machine, now));
        var spare = spec.MostCost - spec.Groups.Sum(group => machines.Union(group.Names).Count(group.Has) * costs.GetValueOrDefault(group.Name));
        NodeDecision? refusal = null;
        foreach (var (group, all) in groups)
        {
            // A task that waits for a moment, as in an update, is no reason.
            var waiting = all.FindAll(task => waited.Contains(task.ID) && !_hopeless.Contains((group.Name, task.ID)));
            var empty = _emptySince.Keys.Where(group.Has).ToList();
            if (empty.FindLast(machine => group.IsExtra(machine) && now - _emptySince[machine] >= group.Idle + (demand.NodeOf(machine) is null ? Boot : default)) is { } idle)
                return new(group, [], idle, demand.NodeOf(idle) is null ? "it did not join the cluster" : "it was idle");
            if (empty.Exists(machine => demand.NodeOf(machine) is { Status.State: "ready", Spec.Availability: "active" }))
                _hopeless.UnionWith(waiting.Select(task => (group.Name, task.ID)));
            else if (waiting.Count > 0 && !empty.Exists(machine => group.IsExtra(machine) && demand.NodeOf(machine) is null) && (refusal = Grow(group, demand.MachinesFor(group, waiting), waiting.Count, machines, spare)).Make.Count > 0)
                break;
        }
        return refusal;
    }

    /// <summary>A node that a person has drained or paused is theirs. One that a watch paused before it was killed is not.</summary>
    private static bool IsInUse(Types.Node node) => node.Spec.Availability == "active" || (node.Spec.Availability == "pause" && node.Spec.Labels?.ContainsKey(NodeFacts.DrainedLabel) == true);

    private NodeDecision Grow(MachineGroup group, int needed, int waiting, IReadOnlyList<string> machines, decimal? spare)
    {
        var free = (group with { Count = group.Most }).Names.Where(group.IsExtra).Except(machines).Take(needed).ToList();
        var make = free.TakeWhile((_, before) => !((before + 1) * costs.GetValueOrDefault(group.Name) > spare)).ToList();
        var why = $"{waiting} {(waiting == 1 ? "task" : "tasks")} could not be scheduled";
        return new(group, make, null, make.Count > 0 ? why : free.Count == 0
            ? $"{why}, but {group.Name} has reached its max of {group.Most} machines"
            : string.Create(CultureInfo.InvariantCulture,
                $"{why}, but one more machine would exceed max-cost ({spec.MostCost} per hour)"));
    }
}
