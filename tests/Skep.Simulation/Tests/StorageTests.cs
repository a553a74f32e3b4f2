using Skep.Simulation.Deployments;
using Skep.Simulation.Deployments.Data;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Fixed seeds of <see cref="StorageSequence"/>. <see cref="DeploymentTests"/> runs its mutants.</summary>
public sealed class StorageTests
{
    [Fact]
    public void A_few_changes_of_storage_hold() => Hold(1, 5);

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_changes_of_storage_hold() => Hold(6, 45);

    [Fact]
    public void The_tasks_of_an_earlier_stay_on_the_same_storage_do_not_keep_an_undo_from_returning() => Hold(58, 1);

    private static void Hold(int first, int seeds)
    {
        foreach (var result in Enumerable.Range(first, seeds).Select(seed => SimulateDeployments.RunOne(seed, new StorageMutant())))
            Assert.True(result.Failure is null, SimulateDeployments.Describe(result));
    }
}
