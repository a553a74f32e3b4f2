using Skep.Simulation.Deployments;
using Skep.Simulation.Deployments.Files;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Fixed seeds of <see cref="FileSequence"/>. <see cref="DeploymentTests"/> runs its mutants.</summary>
public sealed class DatabaseFileTests
{
    [Fact]
    public void A_few_databases_get_from_a_file_into_a_folder() => Hold(1, 7);

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_databases_get_from_a_file_into_a_folder() => Hold(8, 33);

    private static void Hold(int first, int seeds)
    {
        foreach (var result in Enumerable.Range(first, seeds).Select(seed => new FileSequence(seed, new()).Run()))
            Assert.True(result.Failure is null, SimulateDeployments.Describe(result));
    }
}
