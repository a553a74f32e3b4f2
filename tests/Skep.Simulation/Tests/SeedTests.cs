using Xunit;

namespace Skep.Simulation.Tests;

/// <summary>Clusters with faults in which nothing may go wrong: some seeds always, some others each time.</summary>
public sealed class SeedTests(ITestOutputHelper output)
{
    private const int FixedSeeds = 8;

    /// <summary>SKEP_SIM_SEEDS widens the search.</summary>
    private static readonly int FreshSeeds = int.TryParse(Environment.GetEnvironmentVariable("SKEP_SIM_SEEDS"), out var seeds) ? seeds : 6;

    [Fact]
    public void Two_seeds_hold() => Hold(1, 2);

    [Fact]
    [Trait("Category", "slow")]
    public void Fixed_seeds_hold() => Hold(101, FixedSeeds);

    [Fact]
    [Trait("Category", "slow")]
    public void A_standby_that_knows_no_present_manager_is_joined_again() => Hold(11401793, 1);

    [Fact]
    [Trait("Category", "slow")]
    public void A_write_through_a_manager_that_is_being_demoted_gets_its_answer() => Hold(11600489, 1);

    [Fact]
    [Trait("Category", "slow")]
    public void A_global_job_runs_once_on_a_node_when_a_new_leader_has_an_earlier_time() => Hold(11501849, 1);

    [Fact]
    [Trait("Category", "slow")]
    public void Fresh_seeds_hold()
    {
        var first = Environment.TickCount & 0xFFFFFF;
        Console.WriteLine($"simulation: {FreshSeeds} fresh seeds from {first} on (SKEP_SIM_SEEDS runs more)");
        Hold(first, FreshSeeds);
    }

    [Fact]
    public void The_leader_alone_moves_scales_and_schedules_for_hours()
    {
        var result = new LoneLeader(RunOptions.For(1)).Go();
        Assert.Null(result.Failure);
        Assert.Empty(((string[])["decision: moved", "decision: scaled", "decision: runs"]).Except(result.Faults.Counts.Select(count => count.Key)));
    }

    [Fact]
    public void The_leader_alone_packs_evicts_and_empties_for_hours()
    {
        var result = new LoneLeader(RunOptions.For(5)).Go();
        Assert.Null(result.Failure);
        Assert.Empty(((string[])["eviction", "move off an underused node"]).Except(result.Faults.Counts.Select(count => count.Key)));
    }

    [Fact]
    public void The_leader_alone_pauses_and_rolls_back_on_full_nodes_for_hours()
    {
        var result = new LoneLeader(RunOptions.For(3)).Go();
        Assert.Null(result.Failure);
        string[] expected = ["pause on a full node", "Updating on a full node", "RollbackStarted on a full node"];
        Assert.Empty(expected.Except(result.Faults.Counts.Select(count => count.Key)));
    }

    [Fact]
    public void A_seed_replays_exactly()
    {
        var options = RunOptions.For(3) with { Rounds = 2 };
        var (first, again) = (new Run(options).Go(), new Run(options).Go());
        Assert.Equal(first.TraceHash, again.TraceHash);
        Assert.Equal(first.Steps, again.Steps);
        Assert.NotEqual(first.TraceHash, new Run(RunOptions.For(4) with { Rounds = 2 }).Go().TraceHash);
    }

    private void Hold(int first, int seeds)
    {
        for (var seed = first; seed < first + seeds; seed++)
        {
            var result = new Run(RunOptions.For(seed)).Go();
            output.WriteLine($"seed {seed}: {result.Managers} managers, {result.Simulated.TotalSeconds:0} s, {result.Index} batches");
            Assert.True(result.Failure is null, $"{result.Failure?.Invariant}: {result.Failure?.Message}\nreplay: {Simulate.ReplayCommand(result)}");
        }
    }
}
