using System.Collections.Concurrent;
using System.Net;
using Skep.Rpc.Server;
using Xunit;

namespace Skep.UnitTests.Rpc;

public sealed class CrowdTests
{
    [Fact]
    public async Task Among_equals_the_one_goes_that_came_first()
    {
        var crowd = new Crowd(3);
        var gone = new System.Collections.Concurrent.ConcurrentQueue<int>();
        for (var i = 0; i < 20; i++)
        {
            var number = i;
            crowd.Enter(number, () => gone.Enqueue(number));
        }
        await Eventually.EqualAsync(17, () => gone.Count);
        Assert.Equal(Enumerable.Range(0, 17), gone.Order());
    }

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly BlockingCollection<string> _gone = [];

    [Fact]
    public void The_oldest_of_whoever_has_most_goes_when_there_is_no_room()
    {
        var crowd = new Crowd(4);
        Enter(crowd, "engine", "engine");
        for (var i = 0; i < 10; i++)
            Enter(crowd, "attacker", $"attacker {i}");
        Assert.Equal([.. Enumerable.Range(0, 7).Select(i => $"attacker {i}")], Gone(7));
    }

    [Fact]
    public void One_origin_has_a_bound_of_its_own()
    {
        var crowd = new Crowd(100, mostOfOne: 1, long.MaxValue, long.MaxValue);
        Enter(crowd, "a", "first");
        Enter(crowd, "b", "other");
        Enter(crowd, "a", "second");
        Assert.Equal(["first"], Gone(1));
    }

    [Fact]
    public void A_caller_that_leaves_frees_its_place()
    {
        var crowd = new Crowd(1);
        for (var i = 0; i < 10; i++)
            Enter(crowd, "a", "a").Dispose();
        Enter(crowd, "b", "b");
        Enter(crowd, "c", "c");
        Assert.Equal(["b"], Gone(1));
    }

    [Fact]
    public void Whoever_has_most_bytes_held_goes_and_they_no_longer_count()
    {
        var crowd = new Crowd(100, 100, mostBytes: 100, mostBytesOfOne: 80);
        var modest = Enter(crowd, "a", "modest");
        var greedy = Enter(crowd, "b", "greedy");
        modest.Hold(30);
        greedy.Hold(70);
        greedy.Hold(-10);
        modest.Hold(11);
        Assert.Equal(["greedy"], Gone(1));
        greedy.Hold(1_000);
        modest.Hold(39);
        modest.Hold(1);
        Assert.Equal(["modest"], Gone(1));
    }

    [Fact]
    public void A_network_counts_as_one_with_IPv6_and_an_address_with_IPv4()
    {
        Assert.Equal(Of("2001:db8::1"), Of("2001:db8::ffff:1"));
        Assert.NotEqual(Of("2001:db8::1"), Of("2001:db8:0:1::1"));
        Assert.NotEqual(Of("10.0.0.1"), Of("10.0.0.2"));
        Assert.Equal(Of("10.0.0.1"), Of("::ffff:10.0.0.1"));

        static object Of(string address) => Crowd.OriginOf(IPAddress.Parse(address));
    }

    private Crowd.Member Enter(Crowd crowd, string origin, string name) => crowd.Enter(origin, () => _gone.Add(name));

    /// <summary>So many who had to go, and no more.</summary>
    private List<string> Gone(int count)
    {
        var gone = new List<string>();
        while (gone.Count < count && _gone.TryTake(out var name, Patience))
            gone.Add(name);
        Assert.Empty(_gone);
        gone.Sort(StringComparer.Ordinal);
        return gone;
    }
}
