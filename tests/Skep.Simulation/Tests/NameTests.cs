using Skep.Simulation.Deployments;
using Skep.Simulation.Deployments.Names;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Fixed seeds of <see cref="NameSequence"/>. <see cref="DeploymentTests"/> runs its mutants.</summary>
public sealed class NameTests
{
    [Fact]
    public void A_few_sequences_beside_an_admin_hold() => Hold(1, 3);

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_sequences_beside_an_admin_hold() => Hold(4, 12);

    private static void Hold(int first, int seeds)
    {
        foreach (var result in Enumerable.Range(first, seeds).Select(seed => SimulateDeployments.RunOne(seed, new NameMutant())))
            Assert.True(result.Failure is null, SimulateDeployments.Describe(result));
    }
}
