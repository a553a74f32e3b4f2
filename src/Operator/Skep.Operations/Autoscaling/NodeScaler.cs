using System.Globalization;
using Skep.Docker;
using Skep.Hosts;

namespace Skep.Operations.Autoscaling;

/// <param name="Make">Names of machines, like <paramref name="Destroy"/>. With neither, this only says why nothing can be done.</param>
internal sealed record NodeDecision(MachineGroup Group, IReadOnlyList<string> Make, string? Destroy, string Why);

/// <summary>Decides which machines groups get beyond their count, and which of these go again.</summary>
/// <param name="costs">Of one machine for an hour, by the name of its group.</param>
internal sealed class NodeScaler(ClusterSpec spec, IReadOnlyDictionary<string, decimal> costs)
{
    /// <summary>A machine that has not become a node gets at least so long for it.</summary>
    private static readonly TimeSpan Boot = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan SlowBoot = TimeSpan.FromMinutes(1);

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
        var spare = spec.MostCost - spec.Groups.Sum(group => Math.Max(group.Count, machines.Count(group.Has)) * costs.GetValueOrDefault(group.Name));
        NodeDecision? decision = null;
        foreach (var (group, all) in groups)
        {
            // A task that waits for a moment, as in an update, is no reason.
            var waiting = all.FindAll(task => waited.Contains(task.ID) && !_hopeless.Contains((group.Name, task.ID)));
            var empty = _emptySince.Keys.Where(group.Has).ToList();
            var extras = group.ExtrasOf(machines).ToHashSet();
            if (empty.Where(extras.Contains).LastOrDefault(name => demand.NodeOf(name) is { } node && IsEmptying(node)) is { } emptied)
                return new(group, [], emptied, "the other nodes have room for its load");
            // With consolidation, a working node goes only if the others have headroom without it.
            if (group.Headroom is not null)
                extras.RemoveWhere(machine => demand.NodeOf(machine)?.TakesTasks() == true);
            if (empty.FindLast(machine => extras.Contains(machine) && now - _emptySince[machine] >= group.Idle + (demand.NodeOf(machine) is null ? Boot : default)) is { } idle)
                return new(group, [], idle, demand.NodeOf(idle) is null ? "it did not join the cluster" : "it was idle");
            if (empty.Exists(machine => demand.NodeOf(machine)?.TakesTasks() == true))
                _hopeless.UnionWith(waiting.Select(task => (group.Name, task.ID)));
            else if (waiting.Count > 0 && empty.Find(machine => extras.Contains(machine) && demand.NodeOf(machine) is null) is { } booting)
                decision = now - _emptySince[booting] < SlowBoot ? decision : new(group, [], null,
                    $"{booting} has not joined yet, and tasks wait for it. Skep destroys the machine after "
                    + $"{(group.Idle + Boot).TotalMinutes:0} minutes. To destroy it now: skep machine rm {booting}");
            else if (waiting.Count > 0)
                decision = Grow(group, demand, waiting, machines, spare);
            if (decision is { Make.Count: > 0 })
                break;
        }
        return decision;
    }

    /// <summary>Whether tasks wait that another machine of the group might help.</summary>
    public bool IsShortOf(MachineGroup group, MachineDemand demand) =>
        demand.WaitingFor(group).Exists(task => !_hopeless.Contains((group.Name, task.ID)));

    public static bool IsEmptying(Types.Node node) =>
        node.Spec.Availability == "pause" && node.Spec.Labels?.ContainsKey(DockerLabels.Emptying) == true;

    /// <summary>Starts a machine's idle time again, because it has turned out to have data.</summary>
    public void Keep(string machine) => _emptySince.Remove(machine);

    /// <summary>A node that a person has drained or paused is theirs. One that a watch paused before it was killed is not.</summary>
    private static bool IsInUse(Types.Node node) => node.Spec.Availability == "active" || IsEmptying(node)
        || (node.Spec.Availability == "pause" && node.Spec.Labels?.ContainsKey(NodeFacts.DrainedLabel) == true);

    /// <param name="budget">Null for no limit.</param>
    private NodeDecision Grow(MachineGroup group, MachineDemand demand, List<Types.Task> waiting, IReadOnlyList<string> machines, decimal? budget)
    {
        // Machines below the count are left to skep apply, which asks.
        var free = group.FreeNames(machines.Concat(group.MissingBeside(machines)), upTo: group.Most).Take(demand.MachinesFor(group, waiting)).ToList();
        bool IsAffordable(int count) => budget is null || count * costs.GetValueOrDefault(group.Name) <= budget;
        var toCreate = free.TakeWhile((_, index) => IsAffordable(index + 1)).ToList();
        var why = $"{waiting.Count} {(waiting.Count == 1 ? "task" : "tasks")} could not be scheduled";
        if (toCreate.Count > 0)
            return new(group, toCreate, null, why);
        var limit = free.Count == 0
            ? $"{group.Name} has reached its max of {group.Most} machines"
            : string.Create(CultureInfo.InvariantCulture, $"one more machine would exceed max-cost ({spec.MostCost} per hour)");
        return new(group, [], null, string.Join(". ", DeadMachines(group, demand, machines).Prepend($"{why}, but {limit}")));
    }

    /// <summary>Says which machines hold a place without taking tasks, and why they are kept.</summary>
    private static IEnumerable<string> DeadMachines(MachineGroup group, MachineDemand demand, IReadOnlyList<string> machines)
    {
        var extras = group.ExtrasOf(machines).ToHashSet();
        foreach (var machine in machines.Where(machine => group.Has(machine) && demand.NodeOf(machine)?.Status.State != NodeState.Ready))
        {
            var node = demand.NodeOf(machine);
            var reason = node is not null && demand.DataOn(node).ToList() is { Count: > 0 } data ? $"it has {string.Join(", ", data)}"
                : !extras.Contains(machine) ? "it is within the group's count"
                : node is null || demand.IsEmpty(node) ? "it may still come up"
                : "a service's constraint names it";
            yield return $"{machine} {(node is null ? "has not joined" : "is down")}, and is not replaced because "
                + $"{reason}. To destroy the machine: skep machine rm {machine}";
        }
        if (group.MissingBeside(machines).ToList() is { Count: > 0 } missing)
            yield return $"To create {string.Join(", ", missing)}: skep apply";
    }
}
