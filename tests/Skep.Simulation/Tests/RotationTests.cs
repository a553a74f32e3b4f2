using Skep.Simulation.Deployments;
using Skep.Simulation.Deployments.Lifecycle;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Fixed seeds of <see cref="RotationSequence"/>. <see cref="DeploymentTests"/> runs its mutants.</summary>
public sealed class RotationTests
{
    [Fact]
    public void Interrupted_rotations_are_completed_by_repeating_them()
    {
        foreach (var result in Enumerable.Range(1, 12).Select(seed => SimulateDeployments.RunOne(seed, new RotationMutant())))
            Assert.True(result.Failure is null, SimulateDeployments.Describe(result));
    }
}
