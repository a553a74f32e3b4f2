using Skep.Simulation.Deployments;
using Skep.Simulation.Deployments.Folders;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Runs the simulation of saved host folders. <see cref="DeploymentTests"/> runs its mutants.</summary>
public sealed class HostFolderTests
{
    [Fact]
    public void A_few_histories_of_host_folders_hold() => Hold(1, 6);

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_histories_of_host_folders_hold() => Hold(7, 34);

    private static void Hold(int first, int seeds)
    {
        foreach (var result in Enumerable.Range(first, seeds).Select(seed => new FolderSequence(seed, new()).Run()))
            Assert.True(result.Failure is null, SimulateDeployments.Describe(result));
    }
}
