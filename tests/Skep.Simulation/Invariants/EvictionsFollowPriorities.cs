using System.Globalization;
using Skep.Simulation.Engine;
using Skep.State;

namespace Skep.Simulation.Invariants;

/// <summary>Only a service of higher priority evicts, and never a global task or one with a volume.</summary>
internal sealed class EvictionsFollowPriorities(FaultCount counts) : IStateInvariant
{
    public string Name => "tasks are evicted only for more important ones";

    public string? Check(ClusterState state, IReadOnlyList<Change> changes)
    {
        foreach (var change in changes)
        {
            if (change is not ServiceChange { Old: { } old, New: { Automation: { } notes } victim })
                continue;
            foreach (var decision in notes.Decisions.Except(old.Automation?.Decisions ?? []).Where(one => one.What == "was evicted"))
            {
                counts.Add("eviction");
                if (victim.Spec is not { Global: null, GlobalJob: null, Task.Container.Mounts.Count: 0 }
                    || PriorityOf(victim) >= PriorityOf(state.ServiceByName(decision.Other)!))
                {
                    return $"{victim.Spec.Annotations.Name} was evicted for {decision.Other}";
                }
            }
        }
        return null;
    }

    private static int PriorityOf(Wire.Service service) =>
        int.Parse(service.Spec.Annotations.Labels.GetValueOrDefault("skep.priority", "0"), CultureInfo.InvariantCulture);
}
