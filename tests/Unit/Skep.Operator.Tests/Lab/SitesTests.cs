using Skep.Client;
using Skep.Lab.Experiments;
using Skep.Capacity;
using Skep.Lab.Sites;
using Xunit;

namespace Skep.UnitTests.Lab;

public sealed class SitesTests
{
    private static readonly SiteMap s_map = SitesSpec.Parse("fra-ams=8,fra-nyc=84,ams-nyc=80");

    [Fact]
    public void Packets_take_half_a_round_trip_and_keep_their_order()
    {
        var links = new SiteLinks<string>(SiteLayout.Spread(s_map, 3, 0), new Random(1));
        foreach (var (packet, to) in new[] { ("far", 2), ("first", 1), ("second", 1), ("third", 1) })
            links.Send(packet, 0, to, TimeSpan.Zero);
        Assert.Empty(Receive(3.9));
        Assert.Equal(["first", "second", "third"], Receive(41.9));
        Assert.Equal(["far"], Receive(42));

        IEnumerable<string> Receive(double milliseconds)
        {
            while (links.TryReceive(TimeSpan.FromMilliseconds(milliseconds), out var packet))
                yield return packet;
        }
    }

    [Theory]
    [InlineData(0, 0, null, 1000, 1000)]
    [InlineData(0, 1, null, 860, 940)]
    [InlineData(0, 1, 2, 860, 940)]
    [InlineData(0, 2, 2, 0, 0)]
    [InlineData(2, 0, 2, 0, 0)]
    [InlineData(2, 2, 2, 1000, 1000)]
    public void Only_packets_between_sites_are_lost(int from, int to, int? cutOff, int min, int max)
    {
        var links = new SiteLinks<int>(SiteLayout.Spread(s_map, 3, 0.1), new Random(1)) { CutOff = cutOff };
        Assert.InRange(Enumerable.Range(0, 1000).Count(packet => links.Send(packet, from, to, TimeSpan.Zero)), min, max);
    }

    [Fact]
    public void The_planner_predicts_an_election_only_when_the_leader_is_lost()
    {
        var prediction = new SitePrediction(SiteLayout.Spread(s_map, 3, 0), DiskSync.Exactly(TimeSpan.FromMilliseconds(1)), 1);
        Assert.InRange(prediction.Write(0, null)!.Value.TotalMilliseconds, 2 * 9, 2 * 10);
        Assert.InRange(prediction.Recovery(0, 1)!.Value.TotalMilliseconds, 2 * 85, 2 * 90);
        // An election timeout of 1 to 2 s, and three round trips.
        Assert.InRange(prediction.Recovery(0, 0)!.Value.TotalSeconds, 1.1, 2.3);
    }

    [Fact]
    public void The_planner_predicts_no_recovery_without_a_majority()
    {
        var prediction = new SitePrediction(new(s_map, new([2, 1, 0])), DiskSync.Exactly(TimeSpan.FromMilliseconds(1)), 1);
        Assert.Equal((false, true), (prediction.HasQuorum(0), prediction.HasQuorum(1)));
        Assert.Null(prediction.Recovery(0, 0));
        Assert.Null(prediction.Recovery(1, 0));
    }

    [Theory]
    [InlineData("", "3(1) 3(3) 5(3) 5(4) 6(4)")]
    [InlineData("--sites a-b=5,a-c=5,b-c=5", "3(1) 3(3) 5(3)")]
    [InlineData("--topology 7(4),1(1)", "7(4) 1(1)")]
    public void Topologies_fit_the_sites(string arguments, string names) =>
        Assert.Equal(names, string.Join(' ', Read(arguments).Select(plan => plan.Sites!.Managers.Name)));

    [Theory]
    [InlineData("--topology 5(5)")]
    [InlineData("--topology 2(3)")]
    [InlineData("--topology 3")]
    [InlineData("--loss 80")]
    [InlineData("--nodes 3")]
    public void An_invalid_option_is_refused_by_name(string arguments) =>
        Assert.Contains(arguments.Split(' ')[0], Assert.Throws<CommandException>(() => Read(arguments)).Message, StringComparison.Ordinal);

    [Fact]
    public void Experiments_place_their_managers()
    {
        Assert.Equal([3, 0, 0, 0, 0, 0, 0, 0, 0, 0], ExperimentCommand.Read("c2m").Sites!.Managers.ManagersPerSite);
        Assert.Equal([2, 1], ExperimentCommand.Read("swarm3k", "--sites", "a-b=80").Sites!.Managers.ManagersPerSite);
        Assert.Null(ExperimentCommand.Read("swarm3k").Sites);
        Assert.Equal("--loss requires --sites", Assert.Throws<CommandException>(() => ExperimentCommand.Read("swarm3k", "--loss", "1")).Message);
    }

    private static List<ExperimentPlan> Read(string arguments)
    {
        var command = new SitesCommand();
        return command.Read(command.Create().Parse(arguments));
    }
}
