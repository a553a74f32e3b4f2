using Skep.Simulation.Engine;
using Skep.Simulation.Replicas;
using Skep.UnitTests.Replication;
using Xunit;

namespace Skep.Simulation.Tests;

public sealed class ReplicaTests
{
    private static readonly int s_seeds = int.TryParse(Environment.GetEnvironmentVariable("SKEP_SIM_SEEDS"), out var count) ? count : 20;

    [Fact]
    public void No_acknowledged_write_is_lost_and_the_volume_becomes_whole_again()
    {
        var faults = new FaultCount();
        for (var seed = 1; seed <= s_seeds; seed++)
        {
            var run = new ReplicaRun(seed).Go();
            if (run.Cluster.Loop.Failure is { } failure)
            {
                var path = Path.Combine(Path.GetTempPath(), $"skep-replicas-{seed}.txt");
                using (var trace = new StreamWriter(path))
                    new ReplicaRun(seed, trace: trace).Go();
                Assert.Fail($"seed {seed}, whose trace is {path}: {failure}");
            }
            faults.Add(run.Cluster.Faults);
        }
        Assert.Empty(((string[])["takeovers", "handovers", "new standbys", "restores", "failed disks"]).Except(faults.Counts.Keys));
        TestContext.Current.TestOutputHelper!.WriteLine(string.Join(", ", faults.Counts));
    }

    [Theory]
    [InlineData(AgentMutant.TrustsRestartedCopy)]
    [InlineData(AgentMutant.GrantsWithoutLeader)]
    public void Each_rule_is_needed(AgentMutant mutant) =>
        Assert.Contains(Enumerable.Range(1, 100), seed => new ReplicaRun(seed, mutant).Go().Violation is not null);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Writes_resume_within_thirty_seconds_of_a_power_cut(bool ownerLeads)
    {
        for (var seed = 1; seed <= 10; seed++)
        {
            var run = new ReplicaRun(seed);
            run.Begin();
            var leader = run.Cluster.Leader!.Process!;
            leader.Thread.Post(() => leader.Loop.TransferLeader(run.Cluster.Managers[ownerLeads ? 0 : 2].RaftId));
            run.Cluster.Loop.Run(TimeSpan.FromSeconds(30 + seed));
            run.Cluster.Loop.Start(() =>
            {
                new ReplicaFaults(run, new()).PowerOff(run["a"]);
                return Task.CompletedTask;
            });
            var from = run.Cluster.Loop.Now;
            Assert.True(run.Cluster.Loop.Run(TimeSpan.FromSeconds(30), () => run.IsWriting && run["b"].IsServing), $"seed {seed}");
            TestContext.Current.TestOutputHelper!.WriteLine($"{run.Cluster.Loop.Now - from}");
        }
    }
}
