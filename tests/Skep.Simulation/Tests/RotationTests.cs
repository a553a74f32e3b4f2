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

    [Fact]
    public void One_rotation_ends_more_interrupted_drains_than_it_has_rounds()
    {
        var result = new RotationSequence(seed: 1, new RotationMutant(), hosts: 17).RunWithInterruptedDrains();
        Assert.True(result.Failure is null, SimulateDeployments.Describe(result));
    }
}
