using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Time.Testing;
using Skep.Edge.Requests;
using Xunit;

namespace Skep.UnitTests.Edge;

public sealed class ConnectionLimitTests
{
    private const string Proxy = "192.0.2.1";

    private readonly List<string> _log = [];
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource _end = new();

    [Theory]
    [InlineData(1_024, 384)]
    [InlineData(20_000, 9_872)]
    [InlineData(524_288, 16_000)]
    [InlineData(int.MaxValue, 16_000)]
    public void Each_connection_needs_two_files(int files, int connections) =>
        Assert.Equal(connections, new ConnectionLimit(files, _log.Add, _time).Max);

    [Fact]
    public async Task At_the_limit_only_the_health_check_connects_and_the_log_says_why()
    {
        var accept = new ConnectionLimit(openFiles: 260, _log.Add, _time).Enforce(_ => _end.Task);
        Task[] open = [accept(From("192.0.2.2")), accept(From("192.0.2.3"))];
        Assert.DoesNotContain(open, connection => connection.IsCompleted);

        Assert.True(accept(From("192.0.2.4")).IsCompleted);
        Assert.True(accept(From("192.0.2.4")).IsCompleted);
        Assert.Contains("all 2 connections are in use (1 so far). The container may open 260 files", Assert.Single(_log));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(accept(From("192.0.2.4")).IsCompleted);
        Assert.Contains("(3 so far)", _log[1]);
        var check = accept(From(Proxy));
        Assert.False(check.IsCompleted);

        _end.SetResult();
        await Task.WhenAll([.. open, check]);
        _time.Advance(TimeSpan.FromMinutes(1));
        await accept(From("192.0.2.4"));
        Assert.Equal(2, _log.Count);
    }

    [Fact]
    public void A_client_beyond_its_share_is_named()
    {
        var limit = new ConnectionLimit(openFiles: 264, _log.Add, _time);
        var accept = new ConnectionShares(limit.Max) { Refuse = limit.Refuse }.Limit(_ => _end.Task);
        Assert.Equal([false, false, true], Enumerable.Range(0, 3).Select(_ => accept(From("192.0.2.2")).IsCompleted).ToList());
        Assert.Contains("192.0.2.2 has used up its share of the 4 connections", Assert.Single(_log));
    }

    private static DefaultConnectionContext From(string client) => new()
    {
        RemoteEndPoint = new IPEndPoint(IPAddress.Parse(client), 50_000),
        LocalEndPoint = new IPEndPoint(IPAddress.Parse(Proxy), 8080),
    };
}
