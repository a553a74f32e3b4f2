using Skep.Raft;
using Xunit;

namespace Skep.UnitTests.Raft;

/// <summary>The leader's process dies. Its followers notice in any order, and their messages interleave in any way.</summary>
public sealed class LostLeaderTests
{
    private const int Seeds = 1000;

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(3)]
    public void Two_followers_elect_a_leader_without_waiting_for_a_tick(ulong behind) =>
        Assert.All(Enumerable.Range(0, Seeds), seed => Assert.Equal(0, TicksUntilElected(3, behind, new Random(seed))));

    [Theory]
    [InlineData(5, 0)]
    [InlineData(5, 2)]
    [InlineData(7, 0)]
    public void More_followers_seldom_split_the_vote_and_then_wait_for_one_timeout(int voters, ulong behind)
    {
        var ticks = Enumerable.Range(0, Seeds).Select(seed => TicksUntilElected(voters, behind, new Random(seed))).ToList();
        Assert.InRange(ticks.Count(count => count > 0), 0, Seeds / 10);
        Assert.InRange(ticks.Max(), 0, 20);
    }

    /// <param name="behind">The member that lacks the last entry, or 0.</param>
    private static int TicksUntilElected(int voters, ulong behind, Random random)
    {
        var cluster = Cluster.Led(voters);
        cluster[1].Propose("a");
        cluster.Work(1);
        cluster.Drop(behind);
        cluster.Settle([.. cluster.Members.Select(member => member.Id).Where(id => id != behind)]);
        cluster.Wire.Clear();
        cluster[1].Crash();

        var unaware = cluster.Members.Where(member => member.IsUp).ToList();
        while (unaware.Count + cluster.Wire.Count > 0)
        {
            var pick = random.Next(unaware.Count + cluster.Wire.Count);
            if (pick < unaware.Count)
            {
                unaware[pick].Node.ReportUnreachable(1);
                unaware.RemoveAt(pick);
            }
            else
            {
                DeliverNextOnLinkOf(cluster, cluster.Wire[pick - unaware.Count]);
            }
            cluster.Work([.. cluster.Members.Where(member => member.IsUp).Select(member => member.Id)]);
        }

        var ticks = 0;
        for (; cluster.Leader is null && ticks < 100; ticks++)
            cluster.Pass(1);
        return ticks;
    }

    /// <summary>A link is a connection, and keeps its messages in order.</summary>
    private static void DeliverNextOnLinkOf(Cluster cluster, Message any)
    {
        var index = cluster.Wire.FindIndex(message => (message.From, message.To) == (any.From, any.To));
        var next = cluster.Wire[index];
        cluster.Wire.RemoveAt(index);
        cluster.Deliver(next);
    }
}
