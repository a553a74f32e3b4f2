using System.CommandLine;

namespace Skep.Lab.Plan;

/// <summary><c>skep plan</c>: predicts what a cluster needs, before it exists.</summary>
public static class PlanCommand
{
    public static Command Create() => new("plan", """
        What a cluster would take, from measured costs and a simulation of its managers. Reads nothing, changes nothing.

        Examples:
          skep plan capacity --nodes 1000 --tasks 40000 --churn 10/s
          skep plan rules
        """) { CapacityCommand.Create(), RulesCommand.Create() };
}
