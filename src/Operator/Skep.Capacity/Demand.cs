namespace Skep.Capacity;

/// <summary>The load that a cluster must carry.</summary>
/// <param name="Nodes">The number of engines; at least 1.</param>
/// <param name="StartsPerSecond">The churn: how many tasks start, while as many end.</param>
internal readonly record struct Demand(int Nodes, int Tasks, double StartsPerSecond);
