using Skep.Simulation.Deployments.Cluster;

namespace Skep.Simulation.Deployments.Lifecycle;

/// <summary>A bug in what an operation learns from hosts, or does to them. This base class injects none.</summary>
internal class LifecycleMutant : Mutant
{
    /// <summary>A recovery does not see that an earlier run has begun.</summary>
    public sealed class HidesRecoveryMark : LifecycleMutant
    {
        public override string Breaks => Invariant.Repeatable;
    }

    /// <summary>Hosts deny that they have volumes.</summary>
    public sealed class HidesData : LifecycleMutant
    {
        public override string Breaks => Invariant.NoUnaskedLoss;

        public override void Attach(SimulatedCluster cluster) => cluster.DeniesVolumes = true;
    }

    /// <summary>Every manager looks reachable.</summary>
    public sealed class HidesUnreachable : LifecycleMutant
    {
        public override string Breaks => Invariant.Quorum;
    }

    /// <summary>A removed host stays in its swarm.</summary>
    public sealed class IgnoresLeave : LifecycleMutant
    {
        public override string Breaks => Invariant.Matches;
    }
}
