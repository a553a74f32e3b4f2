using Skep.Hosts;
using Skep.Leader.Rebalancing;

namespace Skep.Operations.Autoscaling;

/// <summary>A machine beyond its group's count, and what the managers say about emptying it.</summary>
internal sealed record SpareMachine(string Name, Types.Node Node, ConsolidationRow Plan);

/// <summary>
/// Decides when the machines of one group are emptied: once the group could have done without so many for its whole idle
/// time. Which ones these are may change meanwhile.
/// </summary>
internal sealed class SpareCapacity(MachineGroup group)
{
    /// <summary>At index n: since when more than n machines could be emptied.</summary>
    private readonly List<TimeSpan> _since = [];

    /// <param name="machines">The emptiest first.</param>
    /// <param name="now">On a clock that never goes back.</param>
    public List<SpareMachine> Due(IEnumerable<SpareMachine> machines, TimeSpan now)
    {
        var spare = machines.Where(machine => machine.Plan.Obstacle.Length == 0 && !NodeScaler.IsEmptying(machine.Node)).ToList();
        if (_since.Count > spare.Count)
            _since.RemoveRange(spare.Count, _since.Count - spare.Count);
        _since.AddRange(Enumerable.Repeat(now, spare.Count - _since.Count));
        return [.. spare.Take(_since.Count(since => now - since >= group.Idle))];
    }

    /// <summary>One of the machines that were due is being emptied.</summary>
    public void Take() => _since.RemoveAt(0);
}
