using Skep.Docker;
using Skep.Wire;
using Xunit;

namespace Skep.UnitTests.Replication;

/// <summary>The real leader and agents under random faults. SKEP_REPLICA_SEEDS runs more seeds.</summary>
public sealed class FailoverSimulationTests
{
    private const int Faults = 40;

    private static readonly int s_seeds =
        int.TryParse(Environment.GetEnvironmentVariable("SKEP_REPLICA_SEEDS"), out var seeds) ? seeds : 60;

    [Fact]
    public void No_acknowledged_write_is_lost_and_the_volume_becomes_whole_again()
    {
        var owners = new HashSet<string>();
        for (var seed = 0; seed < s_seeds; seed++)
        {
            var cluster = new ReplicaCluster();
            var faults = new RandomFaults(cluster, seed);
            faults.Run(Faults);
            faults.Repair();
            cluster.Run(120);
            // Only after an old image may it wait for a person.
            if (faults.UsesImages && cluster.Status!.State == ReplicationState.Unavailable && cluster.Violation is null)
            {
                var chosen = cluster.Hosts.First(host => host.Model.HasAll).Node;
                cluster.Leader.Call<ReplicatedVolume>(new MoveReplicaRequest { Name = ReplicaCluster.Name, NodeId = chosen, Force = true });
                cluster.Run(60);
            }
            Assert.True(cluster.Violation is null && cluster.IsWhole,
                $"seed {seed}: {cluster.Violation ?? "it is not whole"}\n{cluster.Trace}");
            owners.Add(cluster.Volume.Owner.NodeId);
        }
        Assert.Equal(ReplicaWorld.Nodes, owners.Order());
    }

    [Theory]
    [InlineData(AgentMutant.TrustsRestartedCopy)]
    [InlineData(AgentMutant.TrustsOldImage)]
    [InlineData(AgentMutant.TrustsRestoredCluster)]
    [InlineData(AgentMutant.GrantsWithoutLeader)]
    public void Each_rule_is_needed(AgentMutant mutant) => Assert.Contains(Enumerable.Range(0, 600), seed =>
    {
        var cluster = new ReplicaCluster(mutant);
        new RandomFaults(cluster, seed).Run(Faults);
        return cluster.Violation is not null;
    });
}
