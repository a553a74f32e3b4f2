using Skep.Simulation.Deployments;
using Skep.Simulation.Deployments.Data;
using Skep.Simulation.Deployments.Lifecycle;
using Skep.Simulation.Deployments.Nodes;
using Skep.Simulation.Deployments.Tenants;
using Skep.Simulation.Deployments.Volumes;
using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Runs the deployment simulation: some seeds always, some new ones each time, and every mutant.</summary>
public sealed class DeploymentTests(ITestOutputHelper output)
{
    private const int MaxSeedsForMutant = 200;

    public static TheoryData<string> Mutants => [.. Mutant.All.Keys];

    [Fact]
    public void A_few_sequences_hold() => Hold(1, 10);

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_sequences_hold() => Hold(11, 140);

    [Theory]
    [InlineData(97)] // An undo removes a running job with stock managers.
    [InlineData(3441)] // New ports together with new constraints.
    [InlineData(3829)] // A job of a failed deployment still runs when the next one fails.
    [InlineData(6441)] // A job's node is lost before it starts.
    [InlineData(7219)] // A tag moves after an interrupted first deployment without the registry.
    [InlineData(2959684)] // A service with a hostname constraint gains a volume on another node.
    [InlineData(5663875)] // A deployment fails after a service has written to its new volume.
    [InlineData(6441942)] // A rollback has a constraint that excludes the volume's present node.
    public void A_rare_sequence_holds(int seed) => Hold(seed, 1);

    [Fact]
    [Trait("Category", "slow")]
    public void Fresh_sequences_hold() => Hold(Environment.TickCount & 0xFFFFFF, 50);

    [Fact]
    public void A_few_sequences_of_node_commands_hold() => Hold(1, 10, () => new NodeMutant());

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_sequences_of_node_commands_hold() => Hold(11, 90, () => new NodeMutant());

    [Theory]
    [InlineData(44)] // The engine of a drained node is upgraded.
    [InlineData(75)] // An upgrade is killed before it has removed its labels from the nodes.
    [InlineData(94)] // A removal is killed while a start-first task moves.
    [InlineData(275)] // A waiting task starts on a new host that is to be drained.
    [InlineData(545)] // A new machine has the name that a volume record has.
    public void A_rare_sequence_of_node_commands_holds(int seed) => Hold(seed, 1, () => new NodeMutant());

    [Fact]
    public void A_few_sequences_of_volume_commands_hold() => Hold(1, 6, () => new VolumeMutant());

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_sequences_of_volume_commands_hold() => Hold(7, 44, () => new VolumeMutant());

    [Fact]
    public void A_few_histories_of_data_hold() => Hold(1, 6, () => new DataMutant());

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_histories_of_data_hold() => Hold(7, 54, () => new DataMutant());

    [Fact]
    public void A_rollback_gets_no_data_of_the_releases_that_it_has_undone() => Hold(23444, 1, () => new DataMutant());

    [Fact]
    public void A_rollback_gets_no_data_of_a_later_release_that_the_history_has_lost() => Hold(38662, 1, () => new DataMutant());

    [Fact]
    public void A_few_histories_of_two_projects_hold() => Hold(1, 4, () => new Deployments.Owners.OwnerMutant());

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_histories_of_two_projects_hold() => Hold(5, 26, () => new Deployments.Owners.OwnerMutant());

    [Fact]
    public void A_few_lives_of_a_cluster_hold() => Hold(1, 6, () => new LifecycleMutant());

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_lives_of_a_cluster_hold() => Hold(7, 100, () => new LifecycleMutant());

    [Fact]
    public void A_few_sequences_of_tenants_hold() => Hold(1, 4, () => new TenantMutant());

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_sequences_of_tenants_hold() => Hold(5, 20, () => new TenantMutant());

    [Fact]
    public void A_sequence_repeats_exactly()
    {
        Assert.Equal(new Sequence(2).Run().TraceHash, new Sequence(2).Run().TraceHash);
        Assert.NotEqual(new Sequence(2).Run().TraceHash, new Sequence(4).Run().TraceHash);
    }

    [Theory]
    [Trait("Category", "slow")]
    [MemberData(nameof(Mutants))]
    public void A_mutant_is_caught_by_its_invariant(string name)
    {
        var found = Enumerable.Range(1, MaxSeedsForMutant)
            .Select(seed => SimulateDeployments.RunOne(seed, Mutant.All[name]()))
            .FirstOrDefault(result => result.Failure is not null);
        Assert.True(found is not null, $"{name} was not found in {MaxSeedsForMutant} sequences");
        output.WriteLine(SimulateDeployments.Describe(found));
        Assert.True(Mutant.All[name]().Breaks == found.Failure!.Invariant, SimulateDeployments.Describe(found));
    }

    [Fact]
    public void Every_invariant_has_a_mutant() => Assert.Equal(
        typeof(Invariant).GetFields().Select(invariant => (string?)invariant.GetValue(null)).Order(),
        Mutant.All.Values.Select(create => create().Breaks).Distinct().Order());

    private static void Hold(int first, int seeds, Func<Mutant>? kind = null)
    {
        foreach (var result in Enumerable.Range(first, seeds).Select(seed => SimulateDeployments.RunOne(seed, kind?.Invoke())))
            Assert.True(result.Failure is null, SimulateDeployments.Describe(result));
    }
}
