using System.CommandLine;

namespace Skep.Capacity;

/// <summary><c>skep plan</c>: predicts what a cluster needs, before it exists.</summary>
public static class PlanCommand
{
    public static Command Create() => new("plan", """
        Estimate the managers that a cluster needs. It uses measured costs and a simulation, and contacts no cluster.

        Examples:
          skep cluster plan capacity --nodes 1000 --tasks 40000 --churn 10/s
          skep cluster plan rules
        """) { CapacityCommand.Create(), RulesCommand.Create() };
}
